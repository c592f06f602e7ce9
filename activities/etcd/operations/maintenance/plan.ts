import { z } from 'zod'
import { defineAction } from '../../../engine/action/action.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { byTurn } from '../upgrade/upgrade-check.ts'
import {
  defaultWorthBytes,
  reclaimableBytes,
  judgeDefragmentation,
} from '../../quorum/status/fragmentation.ts'
import { findingMessage } from '../../findings/explain.ts'
import { judgeQuotas } from '../../diagnosis/rules/quota.ts'
import { readQuotaBytes } from '../../quorum/status/metrics.ts'
import { databaseText } from './sentences.ts'
import { inspectMembers } from '../upgrade/members-now.ts'

const text = z.string()
const whole = z.int()

export const maintenancePlan = defineAction({
  name: 'etcd.maintenance.plan',
  title: 'estimate reclaimable space',
  doc: 'Reports the database size, unused space and quota of each member, and whether defragmenting it is worth the pause. Lists the followers first and the leader last. Also reports alarms and gives advice on quotas. Changes nothing.',
  effect: 'read',
  needs: ['api', 'members'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: text.describe('The cluster'),
    atLeastBytes: whole
      .min(0)
      .default(defaultWorthBytes)
      .describe(
        'Minimum reclaimable space that justifies defragmentation. The threshold is doubled if less than 45% of the file is reclaimable. It drops to a third if the database uses over 80% of its quota',
      ),
  }),
  output: z.strictObject({
    members: z
      .array(
        z.strictObject({
          name: text.describe('The member'),
          host: text.describe('Its host'),
          isLeader: z.boolean().describe('True if it is the leader'),
          dbSizeBytes: whole.describe('Size of its database'),
          inUseBytes: whole.describe('Space in use; before 3.5, as of the last write'),
          reclaimableBytes: whole.describe('Unused space'),
          quotaBytes: whole.describe('Maximum database size; 0 if unknown'),
          worth: z.boolean().describe('True if defragmentation is worth the pause'),
          why: text.describe('The reason, as a clause'),
        }),
      )
      .describe('All reachable members: followers sorted by name, then the leader'),
    databases: z.array(text).describe('Human-readable size and quota of each database'),
    worthwhile: z.array(text).describe('Names of the members worth defragmenting, in the same order'),
    noSpace: z.array(text).describe('Members with a NOSPACE alarm'),
    corrupt: z.array(text).describe('Members with a CORRUPT alarm'),
    advice: z.array(text).describe('Recommendations about quotas'),
  }),
  example: { cluster: 'demo' },
  run: async ({ cluster: name, atLeastBytes }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const seen = await inspectMembers(context, name)
    const raised = (kind: string): string[] =>
      seen.raised
        .filter((alarm) => alarm.kind === kind)
        .map(({ member, memberId }) => member || `the member with ID ${memberId}`)
        .toSorted()
    const noSpace = raised('NOSPACE')
    const answering = seen.members.filter(({ reachable }) => reachable).toSorted(byTurn)
    const members = await Promise.all(
      answering.map(async (view) => {
        const { name: member, host, isLeader, dbSizeBytes, dbSizeInUseBytes: inUseBytes } = view
        const quotaBytes = await readQuotaBytes(context, cluster, view)
        const database = { sizeBytes: dbSizeBytes, inUseBytes, quotaBytes, noSpace: noSpace.length > 0 }
        return {
          name: member,
          host,
          isLeader,
          dbSizeBytes,
          inUseBytes,
          quotaBytes,
          reclaimableBytes: reclaimableBytes(database),
          ...judgeDefragmentation(database, atLeastBytes),
        }
      }),
    )
    return {
      members,
      databases: members.map((each) => databaseText(each.name, each.dbSizeBytes, each.quotaBytes)),
      noSpace,
      corrupt: raised('CORRUPT'),
      worthwhile: members.filter(({ worth }) => worth).map((member) => member.name),
      advice: [
        ...judgeQuotas(
          members.map((each) => ({ ...each, member: each.name, sizeBytes: each.dbSizeBytes })),
        ).map(findingMessage),
        ...members
          .filter(({ quotaBytes }) => quotaBytes === 0)
          .map((each) => `The quota of ${each.name} is unknown. Run etcd-inspect for the reason.`),
      ],
    }
  },
})
