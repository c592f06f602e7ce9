import { z } from 'zod'
import { fieldsFrom } from '../../engine/action/pure-action.ts'
import { noPoint, restorePoint } from '../changes/point.ts'
import { acknowledgeUnreachable } from '../guard/acknowledge.ts'
import { hostView, survey } from './survey-view.ts'

const [text, names] = [z.string(), z.array(z.string())]

/** What a recovery reads of `recover.survey`. */
export const surveyed = fieldsFrom(
  survey,
  ...([
    'lost',
    'verdict',
    'decision',
    'clusterId',
    'owner',
    'unreachable',
    'differ',
    'summary',
    'unknown',
  ] as const),
  ...(['recommend', 'because', 'mendFirst', 'needless', 'startable', 'survivor', 'snapshot'] as const),
  ...(['knownRevision', 'knownIndex', 'whyRevisionUnknown', 'lossByHost'] as const),
  ...(['backups', 'newestBackup', 'point', 'rejected', 'timeline', 'lineage'] as const),
)
  .extend({
    hosts: z.array(
      fieldsFrom(hostView, 'host', 'member', 'reachable', 'service', 'data', 'readable', 'clusterId').extend({
        leaderLostAt: hostView.shape.leaderLostAt.default(''),
      }),
    ),
  })
  .describe('The output of recover.survey')

/** What the runbook asks for. The choice hands it on to the later steps. */
export const recoveryRequest = {
  cluster: text.describe('The cluster'),
  survey: surveyed,
  acknowledgeUnreachable,
  identity: z.enum(['new', 'same']).default('new').describe('Whether a survivor gets a new cluster ID'),
  bump: z.int().min(0).default(1e9).describe('The least number to raise the revision by. 0 keeps it'),
  keys: z.int().default(-1).describe('The number of keys in the snapshot; -1 to rely on its manifest'),
  otherNames: z.boolean().default(false).describe('Accept a snapshot that names no member of the inventory'),
  compare: z.boolean().default(true).describe('The question ends with the summary of the survey'),
  planes: names.default([]).describe('The hosts on which the control plane of Kubernetes will be stopped'),
  point: restorePoint.default(noPoint).describe('An earlier state to go back to, from backup.point'),
  since: z
    .object({ revision: z.int(), created: z.int(), changed: z.int(), older: z.int(), names })
    .default({ revision: -1, created: 0, changed: 0, older: 0, names: [] })
    .describe('The writes after that state, from keys.since. The revision -1 means that they are unknown'),
}

/** The output of `recover.choose` and `recover.survivor`. */
export const recoveryChoice = z.strictObject({
  ...recoveryRequest,
  way: z.enum(['start', 'survivor', 'snapshot', 'none']).describe('How the cluster is recovered'),
  host: text.describe('The host of the survivor or of the snapshot'),
  path: text.describe('The snapshot; for a survivor that of its data, once it was tried'),
  member: text.describe('The member of the survivor'),
  revision: z.int().describe('The last revision that is kept; -1 if only the snapshot itself can tell'),
  named: z.boolean().describe('A person has named the survivor or the snapshot'),
  planned: z.boolean().describe('The cluster goes back to an earlier state on purpose'),
  point: restorePoint.describe('The state to restore; its path is "" if that is the snapshot as it is'),
  startable: names.describe('The hosts to start etcd on, for the way "start"'),
  oldHosts: names.describe('The reachable hosts that have a member or data, and must be fenced'),
})

export type RecoveryChoice = z.output<typeof recoveryChoice>
