import { z } from 'zod'
import { defineAction } from '../../engine/action/action.ts'
import { inspectCluster } from '../inspect/inspect.ts'
import { fieldsOf, listOf, numberOf, textOf } from '../../common/given.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { byTurn } from '../upgrade/upgrade-check.ts'
import { defaultWorthBytes, reclaimableBytes, worthDefragmenting } from '../inspect/fragmentation.ts'
import { messageOf } from '../messages/explain.ts'
import { judgeQuotas } from '../rules/quota.ts'
import { readQuotaBytes } from '../inspect/metrics.ts'
import { databaseText } from './sentences.ts'

const text = z.string()
const whole = z.int()

export const maintenancePlan = defineAction({
  name: 'etcd.maintenance.plan',
  title: 'see what a defragmentation would free',
  doc: 'Reports for every member the size of its database, how much of it is not in use, its quota, and whether a defragmentation is worth the pause. Lists the followers first and the leader last. Also reports alarms, and what to do about quotas. Changes nothing.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({
    cluster: text.describe('The cluster'),
    atLeastBytes: whole
      .min(0)
      .default(defaultWorthBytes)
      .describe(
        'The space that a defragmentation must free if that is 45 % of the file; otherwise twice as much. A third is enough above 80 % of the quota',
      ),
  }),
  output: z.strictObject({
    members: z
      .array(
        z.strictObject({
          name: text.describe('The member'),
          host: text.describe('Its host'),
          isLeader: z.boolean().describe('It is the leader'),
          dbSizeBytes: whole.describe('Size of its database'),
          inUseBytes: whole.describe('The part that is in use; before 3.5 at the time of the last write'),
          reclaimableBytes: whole.describe('The part that is not in use'),
          quotaBytes: whole.describe('The largest allowed size; 0 if unknown'),
          worth: z.boolean().describe('A defragmentation is worth the pause'),
          why: text.describe('The reason, as a clause'),
        }),
      )
      .describe('Every member that answers: followers by name, the leader last'),
    databases: z.array(text).describe('The size and the quota of each database, for people'),
    worthwhile: z.array(text).describe('Names of the members that are worth it, in the same order'),
    noSpace: z.array(text).describe('Members with the alarm NOSPACE'),
    corrupt: z.array(text).describe('Members with the alarm CORRUPT'),
    advice: z.array(text).describe('Advice on quotas, one sentence each'),
  }),
  example: { cluster: 'demo' },
  // Tests of runbooks may leave this output out.
  complete: (given) => ({
    databases: listOf(given['members'])
      .map(fieldsOf)
      .map(({ name, dbSizeBytes, quotaBytes }) =>
        databaseText(textOf(name), numberOf(dbSizeBytes), numberOf(quotaBytes)),
      ),
    ...given,
  }),
  run: async ({ cluster: name, atLeastBytes }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const options = { signal: context.signal }
    const seen = await inspectCluster(cluster, context.cluster(name), { hash: false, ...options })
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
          ...worthDefragmenting(database, atLeastBytes),
        }
      }),
    )
    return {
      members,
      databases: members.map((each) => databaseText(each.name, each.dbSizeBytes, each.quotaBytes)),
      noSpace,
      corrupt: raised('CORRUPT'),
      worthwhile: members.filter(({ worth }) => worth).map((member) => member.name),
      advice: judgeQuotas(
        members.map((each) => ({ ...each, member: each.name, sizeBytes: each.dbSizeBytes })),
      ).map(messageOf),
    }
  },
})
