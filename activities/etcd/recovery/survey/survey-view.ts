import { z } from 'zod'
import { inspection } from '../../quorum/status/inspection.ts'
import type { Json } from '../../../../dsl/program/program.ts'
import type { Values } from '../../../../dsl/util/json.ts'
import { fieldsOf, listOf, numberOf, textOf } from '../../../common/given.ts'
import { yesNoUnknown } from '../../quorum/status/inspection.ts'
import { backupView } from '../../backup/snapshots/view.ts'
import { noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { losesByWay, needlessRestore, survivorLoss } from './sentences.ts'
import { finding } from '../../../engine/action/finding.ts'
import { placedCopy } from '../../backup/history/copy.ts'
import { backupVerdict } from '../../../../views/backup-verdict.ts'

const text = z.string()
const whole = z.int()

/** The state of one host. Unknown fields are "", 0 or false, never missing. `fenced` and `unconfigured` are exceptions. */
export const hostView = z.strictObject({
  host: text.describe('The host'),
  member: text.describe('Its member in the inventory; "" on a spare'),
  reachable: z.boolean().describe('True if the host is reachable over SSH'),
  why: text.describe('Why the host is unreachable or its data is unusable; "" otherwise'),
  service: z
    .enum(['running', 'restarting', 'stopped', 'unknown'])
    .describe('State of etcd in the service manager'),
  fenced: z.literal(true).optional().describe('Present if etcd on the host is fenced and not running'),
  unconfigured: z.literal(true).optional().describe('Present if the host has no configuration for a member'),
  answers: z.boolean().describe('True if etcd on the host responds to clients, with or without a leader'),
  data: z.enum(['there', 'none', 'unknown']).describe('State of the data directory'),
  open: z.boolean().describe('True if a process has the database open'),
  readable: z.boolean().describe('True if etcd on the host is stopped and the database and WAL can be read'),
  owner: text.describe('USER:GROUP that must own its data; "" if unknown'),
  path: text.describe('The data directory'),
  memberId: text.describe('Member ID in its WAL'),
  clusterId: text.describe('Cluster ID in its WAL'),
  term: whole.describe('Raft term of the last entry in the WAL on the host'),
  index: whole.describe('Raft index of the last entry in the WAL on the host'),
  commit: whole.describe('Raft index of the last entry that the member knows to be committed'),
  revision: whole.describe('Revision of its database; the log may have later revisions'),
  totalKey: whole.describe(
    'The count reported by etcdutl: keys in 3.6 and later, entries of all buckets in earlier versions',
  ),
  hash: text.describe('Hash of the database, as reported by etcdutl'),
  dbSizeBytes: whole.describe('Size of its database'),
  etcdVersion: text.describe('Version of the installed etcd'),
  aside: z.array(text).describe('Data directories that were moved aside on this host'),
  lastEnd: z
    .enum(['stopped', 'damaged', 'failed', 'repair', 'unknown'])
    .describe(
      'How etcd last exited, according to its log. "damaged": the data cannot be opened. "failed": another start would fail again. "repair": the host or the configuration is at fault. "unknown": nothing is known to prevent a start',
    ),
  failure: text.describe('Why etcd fails to start, according to its log; "" if no failure was found'),
  certificatesEnded: z.array(text).describe('Paths of its expired etcd certificates'),
  leaderLostAt: text.describe(
    'The time (UTC) at which the running etcd logged that it had lost its leader. Empty if unknown',
  ),
})

export const choice = z.strictObject({
  possible: z.boolean().describe('True if this method is possible'),
  host: text.describe('The host of the data directory or the snapshot'),
  path: text.describe('The data directory or the snapshot'),
  revision: whole.describe('The revision of the data. A survivor may have later revisions in its log'),
  at: text.describe('Time of the snapshot in UTC; "" for a survivor'),
  loses: text.describe(
    'A description of the data that would be lost. If the loss is unknown or this method is not possible, gives the reason instead',
  ),
})

/** The outputs that `etcd.quorum.check` and `recover.survey` share. */
export const quorumFields = {
  lost: z
    .boolean()
    .describe(
      'True if no member has a leader or serves a linearizable read. Members that do not respond to the worker must also be unreachable from every host',
    ),
  verdict: yesNoUnknown.describe(
    'Whether quorum is lost. The verdict can be unknown while `lost` is true. This happens when the only uncertainty is that some hosts are unreachable from everywhere',
  ),
  why: text.describe('The reason'),
}

/** The output of `recover.survey`. */
const memberStatus = inspection.shape.members.element.pick({
  name: true,
  host: true,
  reachable: true,
  serves: true,
  healthy: true,
  why: true,
  isLeader: true,
  isLearner: true,
  version: true,
  lag: true,
})

export const survey = z.strictObject({
  ...quorumFields,
  decision: text.describe('The code of the finding that determines the recovery; "" if quorum is not lost'),
  findings: z.array(finding).describe('That finding, with its evidence'),
  instead: text.describe('What to do if quorum is not lost; "" otherwise'),
  members: z.array(memberStatus).default([]).describe('The members, according to their own responses'),
  hosts: z.array(hostView).describe('Every host of the cluster, members first'),
  byHost: z.record(text, hostView).describe('The same hosts by name'),
  owner: text.describe('USER:GROUP that must own the data on most hosts; "" if unknown'),
  unreachable: z.array(text).describe('Hosts that are unreachable over SSH'),
  unread: z
    .array(text)
    .describe('Hosts of members whose data cannot be read and may be newer than all other data'),
  differ: text.describe(
    'A sentence that lists remaining members with differing data; "" if no difference was found',
  ),
  clusterId: text.describe(
    'The cluster ID of most data directories. Taken from the last backup if no data directory remains',
  ),
  knownRevision: whole.describe('The highest revision in any database, running member or backup'),
  knownIndex: whole.describe('The highest Raft index in any log of that cluster'),
  whyRevisionUnknown: text.describe(
    'Why clients may have written above `knownRevision`. Empty if `knownRevision` is proven to be the last revision',
  ),
  whyIndexUnknown: text.describe(
    'Why entries above `knownIndex` may have been acknowledged. Empty if `knownIndex` is proven to cover all acknowledged entries',
  ),
  lossByHost: z
    .record(
      text,
      z.strictObject({
        text: text.describe(
          'The writes that would be lost, as a sentence fragment that may be followed by more sentences',
        ),
        entries: whole.describe('Number of entries found only in other logs; -1 if unknown'),
        dropped: whole.describe(
          'Number of entries in the log on this host that are not known to be committed',
        ),
      }),
    )
    .describe('For each host, what would be lost by rebuilding the cluster from its data'),
  conflicts: z
    .array(
      z.strictObject({
        kind: placedCopy.shape.kind.default('member'),
        host: text.describe('The host or bucket'),
        path: text.describe('The snapshot or directory; "" for the data of a member'),
        text: text.describe('A description of the copy and its latest keys'),
      }),
    )
    .default([])
    .describe('If the cluster has had several histories: the copies that may have writes of their own'),
  historyUnknown: z
    .array(text)
    .default([])
    .describe('The checks for copies with other writes that could not be completed'),
  partial: z.boolean().default(false).describe('True if `defer` left a file unread'),
  unmounted: z.array(text).default([]).describe('Hosts of members whose data disk is not mounted'),
  startable: z.array(text).describe('Hosts of stopped members that still have their data and can be started'),
  backups: z.array(backupView).describe('The newest 200 backups, newest first'),
  unlisted: z.array(text).optional().describe('The hosts and buckets whose backups could not be read'),
  backupVerdict: backupVerdict.optional().describe('Whether the cluster could be recovered from its backups'),
  timeline: text
    .default('')
    .describe('The timeline of the cluster; "" if it cannot be determined from any host'),
  lineage: z.array(text).default([]).describe('All known IDs that the cluster has had, newest first'),
  newestBackup: backupView.describe('The newest valid backup; its path is "" if there is none'),
  point: restorePoint.describe(
    'The latest restore point in the continuous backup. The path is "" if there is no restore point',
  ),
  claimedRevision: whole.describe('The revision that the names of the segments reach; 0 without changes'),
  rejected: z.array(text).describe('For each newer backup, the reason why it is unusable'),
  survivor: choice.describe('Rebuilding the cluster from the most up-to-date data directory'),
  snapshot: choice.describe('Restoring the newest valid backup and applying the later changes'),
  losesBy: z.record(text, text).describe('The `loses` of each method, by method name; "" for "start"'),
  mendFirst: text.describe(
    'What to repair so that the members can serve again with their existing data; "" if nothing was found',
  ),
  recommend: z
    .enum(['start', 'survivor', 'snapshot', 'none'])
    .describe('"start": enough members still have their data and only need to be started'),
  because: text.describe('The reason for the recommendation'),
  needless: text.describe('A warning against restoring if starting the members may be enough; "" otherwise'),
  unknown: z.array(text).describe('The checks that failed and why'),
  summary: text.describe('A multi-line summary for the approver'),
})

export const useWorkingCluster =
  'Use a runbook for a working cluster, such as etcd-replace-member. To restore a snapshot anyway, use etcd-restore-over with way=snapshot.'

/** Adds the outputs that runbook tests can omit. */
export function completeSurvey(given: Values): Json {
  const hosts = listOf(given['hosts']).map(fieldsOf)
  const startable = hosts.filter(
    (host) => host['member'] !== '' && host['readable'] === true && host['clusterId'] === given['clusterId'],
  )
  const works = given['lost'] === false
  const losesOf = (way: string) => textOf(fieldsOf(given[way])['loses'])
  const logs = {
    knownIndex: numberOf(given['knownIndex']),
    whyIndexUnknown: textOf(given['whyIndexUnknown']),
  }
  const losses = Object.entries(fieldsOf(given['byHost'])).map(([name, host]) => {
    const { index, commit } = fieldsOf(host)
    return [name, survivorLoss({ index: numberOf(index), commit: numberOf(commit) }, logs)] as const
  })
  return {
    lossByHost: Object.fromEntries(losses),
    losesBy: losesByWay(losesOf('survivor'), losesOf('snapshot')),
    needless: needlessRestore(textOf(given['recommend']), textOf(given['because'])),
    decision: '',
    findings: [],
    rejected: [],
    conflicts: [],
    historyUnknown: [],
    unmounted: [],
    partial: false,
    differ: '',
    mendFirst: '',
    knownRevision: 0,
    claimedRevision: 0,
    whyRevisionUnknown: '',
    whyIndexUnknown: '',
    verdict: works ? 'no' : 'yes',
    instead: works ? useWorkingCluster : '',
    startable: startable.map((host) => host['host'] ?? ''),
    ...given,
    point: { ...noPoint, ...fieldsOf(given['point']) },
    ...('hosts' in given && { hosts: hosts.map((host) => ({ service: 'unknown', ...host })) }),
    survivor: { host: '', revision: 0, ...fieldsOf(given['survivor']) },
    snapshot: { host: '', path: '', revision: 0, ...fieldsOf(given['snapshot']) },
  }
}

export type HostView = z.output<typeof hostView>
export type RecoveryWay = z.output<typeof choice>
export type RecoverySurvey = z.output<typeof survey>
