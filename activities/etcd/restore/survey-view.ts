import { z } from 'zod'
import type { Json } from '../../../dsl/program/program.ts'
import type { Values } from '../../../dsl/util/json.ts'
import { fieldsOf, listOf, numberOf, textOf } from '../../common/given.ts'
import { yesNoUnknown } from '../inspect/inspection.ts'
import { finding } from '../messages/finding.ts'
import { backupView } from '../backup/view.ts'
import { noPoint, restorePoint } from '../changes/point.ts'
import { losesByWay, needlessRestore, survivorLoss } from './sentences.ts'

const text = z.string()
const whole = z.int()

/** The state of one host. Unknown fields are "", 0 or false and never missing. */
export const hostView = z.strictObject({
  host: text.describe('The host'),
  member: text.describe('Its member in the inventory; "" on a spare'),
  reachable: z.boolean().describe('It answers over SSH'),
  why: text.describe('Why it does not answer, or why its data cannot be used, as a sentence; "" otherwise'),
  service: z
    .enum(['running', 'restarting', 'stopped', 'unknown'])
    .describe('State of etcd in the service manager'),
  answers: z.boolean().describe('Its etcd answers clients, with or without a leader'),
  data: z.enum(['there', 'none', 'unknown']).describe('State of the data directory'),
  open: z.boolean().describe('A process has its database open'),
  readable: z.boolean().describe('Its etcd is stopped, and database and log can be read'),
  owner: text.describe('USER:GROUP that must own its data; "" if unknown'),
  path: text.describe('The data directory'),
  memberId: text.describe('Member ID in its log'),
  clusterId: text.describe('Cluster ID in its log'),
  term: whole.describe('Raft term of the last entry in its log'),
  index: whole.describe('Raft index of the last entry in its log'),
  commit: whole.describe('Raft index of the last entry that it knows to be committed'),
  revision: whole.describe('Revision of its database; the log may have later revisions'),
  totalKey: whole.describe('Count from etcdutl: keys since 3.6, entries of all buckets before'),
  hash: text.describe('Hash of its database as etcdutl reports it'),
  dbSizeBytes: whole.describe('Size of its database'),
  etcdVersion: text.describe('Version of the installed etcd'),
  aside: z.array(text).describe('Data directories that were set aside on it'),
  lastEnd: z
    .enum(['stopped', 'damaged', 'failed', 'repair', 'unknown'])
    .describe(
      'How its etcd ended last, by its log. "damaged": its data cannot be opened. "failed": another start would fail again. "repair": host or settings are at fault. "unknown": nothing speaks against a start',
    ),
  failure: text.describe('Why its etcd does not start, from its log, as sentences; "" if nothing says so'),
  certificatesEnded: z.array(text).describe('Paths of the expired certificates of its etcd'),
  leaderLostAt: text.describe('When its running etcd lost its leader, by its log, in UTC; "" if unknown'),
})

export const choice = z.strictObject({
  possible: z.boolean().describe('This way is possible'),
  host: text.describe('The host of the data directory, or of the snapshot'),
  path: text.describe('The data directory or the snapshot'),
  revision: whole.describe('Its revision; a survivor may have later ones in its log'),
  at: text.describe('Time of the snapshot in UTC; "" for a survivor'),
  loses: text.describe(
    'The data that would be lost, or why that is unknown, or the reason why this way is not possible, as sentences',
  ),
})

export const lost = z
  .boolean()
  .describe(
    'No member has a leader or serves a read through the quorum, and no host can connect to a member that does not answer the worker',
  )

/** The output of `recover.survey`. */
export const survey = z.strictObject({
  lost,
  verdict: yesNoUnknown.describe(
    'Whether the quorum is lost. `lost` is also true if this is unknown only because of hosts that nobody hears from',
  ),
  why: text.describe('The reason, as a sentence'),
  decision: text.describe('The code of the finding that decides the recovery; "" if the quorum is not lost'),
  findings: z.array(finding).describe('That finding, with its evidence'),
  instead: text.describe('What to do if the quorum is not lost, as sentences; "" otherwise'),
  hosts: z.array(hostView).describe('Every host of the cluster, members first'),
  byHost: z.record(text, hostView).describe('The same hosts by name'),
  owner: text.describe('USER:GROUP that must own the data on most hosts; "" if unknown'),
  unreachable: z.array(text).describe('Hosts that do not answer over SSH'),
  unread: z
    .array(text)
    .describe('Hosts of members whose data cannot be read, and may be newer than all other data'),
  differ: text.describe(
    'A sentence that lists remaining members with differing data; "" if no difference was found',
  ),
  clusterId: text.describe(
    'The cluster ID of most data directories; that of the last backup if no data directory is left',
  ),
  knownRevision: whole.describe('The highest revision in any database, running member or backup'),
  knownIndex: whole.describe('The highest raft index in any log of that cluster'),
  whyRevisionUnknown: text.describe(
    'Why clients may have written above `knownRevision`, as a sentence; "" if it is proven to be the last revision',
  ),
  whyIndexUnknown: text.describe(
    'Why entries above `knownIndex` may have been acknowledged, as a sentence; "" if it is proven that none was',
  ),
  lossByHost: z
    .record(
      text,
      z.strictObject({
        text: text.describe('The writes that would be lost, as the end of a sentence and further ones'),
        entries: whole.describe('How many entries only other logs have; -1 if nobody can know that'),
        dropped: whole.describe('How many entries of its own log are not known to be committed'),
      }),
    )
    .describe('What a new cluster from the data of each host would lose'),
  startable: z.array(text).describe('Hosts of members whose stopped etcd has its data and can be started'),
  backups: z.array(backupView).describe('Backups, newest first'),
  timeline: text.default('').describe('The timeline of the cluster; "" if none of its hosts can tell'),
  lineage: z
    .array(text)
    .default([])
    .describe('The cluster IDs that it is known to have had, the latest first'),
  newestBackup: backupView.describe('The newest sound backup; its path is "" if there is none'),
  point: restorePoint.describe('The latest state with the continuous backup; its path is "" without one'),
  rejected: z.array(text).describe('Why each later backup cannot be used, one sentence each'),
  survivor: choice.describe('Making a new cluster from the most advanced data directory'),
  snapshot: choice.describe('Restoring the newest sound backup, with the changes after it'),
  losesBy: z.record(text, text).describe('The `loses` of each way by its name; "" for "start"'),
  mendFirst: text.describe(
    'What to repair so that the members serve again with their data, as a sentence; "" if nothing was found',
  ),
  recommend: z
    .enum(['start', 'survivor', 'snapshot', 'none'])
    .describe('"start": enough members have their data, and only have to be started'),
  because: text.describe('The reason for the recommendation, as a sentence'),
  needless: text.describe('A warning for whoever restores although a start would do; "" otherwise'),
  unknown: z.array(text).describe('The checks that failed, with the reason, one sentence each'),
  summary: text.describe('A summary for the person who decides, in lines'),
})

export const useWorkingCluster =
  'Use a runbook for a working cluster, such as etcd-replace-member. To restore a snapshot all the same, run etcd-stop-cluster first.'

/** Adds the outputs that tests of runbooks may leave out. */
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
    differ: '',
    mendFirst: '',
    knownRevision: 0,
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
