import { z } from 'zod'
import { commandText } from '../../../../dsl/program/named-command.ts'
import { fieldsFrom } from '../../../engine/action/pure-action.ts'
import { noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { acknowledgeUnreachable } from '../../quorum/guards/acknowledge.ts'
import { hostView, survey } from '../survey/survey-view.ts'

const [text, names] = [z.string(), z.array(z.string())]

/** The fields of the `recover.survey` output that a recovery uses. */
export const surveyed = fieldsFrom(
  survey,
  'lost',
  'verdict',
  'partial',
  'decision',
  'clusterId',
  'owner',
  'unreachable',
  'differ',
  'summary',
  'unknown',
  'recommend',
  'because',
  'mendFirst',
  'needless',
  'startable',
  'survivor',
  'snapshot',
  'knownRevision',
  'knownIndex',
  'whyRevisionUnknown',
  'lossByHost',
  'historyUnknown',
  'backups',
  'newestBackup',
  'point',
  'rejected',
  'unlisted',
  'backupVerdict',
  'timeline',
  'lineage',
  'conflicts',
)
  .extend({
    claimedRevision: z.int().default(0),
    hosts: z.array(
      fieldsFrom(hostView, 'host', 'member', 'reachable', 'service', 'data', 'readable', 'clusterId').extend({
        leaderLostAt: hostView.shape.leaderLostAt.default(''),
        term: hostView.shape.term.default(0),
        index: hostView.shape.index.default(0),
        fenced: hostView.shape.fenced,
        unconfigured: hostView.shape.unconfigured,
      }),
    ),
  })
  .describe('The output of recover.survey')

/** The runbook's inputs for a recovery. They are repeated in `recoveryChoice` for later steps. */
export const recoveryRequest = {
  cluster: text.describe('The cluster'),
  survey: surveyed,
  acknowledgeUnreachable,
  over: z
    .boolean()
    .default(false)
    .describe('True if the run will back up and stop the clusters that are serving'),
  identity: z.enum(['new', 'same']).default('new').describe('Whether a survivor gets a new cluster ID'),
  bump: z.int().min(0).default(1e9).describe('Minimum amount to bump the revision by. 0 leaves it unchanged'),
  keys: z.int().default(-1).describe('The number of keys in the snapshot; -1 to rely on its manifest'),
  keepLeases: z.boolean().default(false).describe("Restore leases and Patroni's keys as they are"),
  otherNames: z
    .boolean()
    .default(false)
    .describe('Accept a snapshot whose member names match none in the inventory'),
  compare: z.boolean().default(true).describe('Append the survey summary to the approval request'),
  planes: names.default([]).describe('The hosts on which the Kubernetes control plane will be stopped'),
  point: restorePoint.default(noPoint).describe('An earlier state to roll back to, from backup.point'),
  since: z
    .object({ revision: z.int(), created: z.int(), changed: z.int(), older: z.int(), names })
    .default({ revision: -1, created: 0, changed: 0, older: 0, names: [] })
    .describe(
      'The writes made since that state, from keys.since. The revision is -1 if the writes are unknown',
    ),
}

/** The output of `recover.choose` and `recover.survivor`. */
export const recoveryChoice = z.strictObject({
  ...recoveryRequest,
  way: z.enum(['start', 'survivor', 'snapshot', 'none']).describe('The recovery method'),
  host: text.describe('The host of the survivor or of the snapshot'),
  path: text.describe(
    'Path of the snapshot. For a survivor, the snapshot of its data that survivor.try created',
  ),
  member: text.describe('The member name of the survivor'),
  revision: z
    .int()
    .describe('The last revision that is preserved; -1 if it can only be read from the snapshot itself'),
  named: z.boolean().describe('True if an operator specified the survivor or the snapshot'),
  planned: z.boolean().describe('True if this is a deliberate rollback to an earlier state'),
  point: restorePoint.describe('The state to restore. The path is "" if the snapshot is restored as is'),
  startable: names.describe('The hosts to start etcd on, for the "start" method'),
  oldHosts: names.describe('The reachable hosts that have a member or data and must be fenced'),
})

export type RecoveryChoice = z.output<typeof recoveryChoice>

/** Returns the command that repeats a recovery with another method. */
export function otherWay(choice: RecoveryChoice, way: 'survivor' | 'snapshot'): string {
  const { cluster, over, planes, acknowledgeUnreachable: off } = choice
  const runbook = over ? 'etcd-restore-over' : planes.length > 0 ? 'kubernetes-restore' : 'etcd-recover'
  return commandText({
    runbook,
    cluster,
    inputs: { way, ...(off.length > 0 && { acknowledgeUnreachable: off.join() }) },
  })
}
