import { z } from 'zod'
import { revivedLeases, ledUntil } from '../../../views/recovery.ts'
import { RefusedError } from '../../common/failure.ts'
import { definePureAction, fieldsFrom } from '../../engine/action/pure-action.ts'
import { ownershipWarning } from '../backup/timeline.ts'
import type { BackupView } from '../backup/view.ts'
import { branchPoint } from './begin-timeline.ts'
import { restorePoint } from '../changes/point.ts'
import { recoveryChoice, recoveryRequest } from './choice.ts'
import { placement } from './plan.ts'
import { distributed } from './snapshot-distribute.ts'
import { verified } from './snapshot-verify.ts'
import { listed } from '../../../dsl/util/near.ts'

const text = z.string()

const input = z.strictObject({
  cluster: recoveryRequest.cluster,
  choice: recoveryChoice.describe('The output of recover.choose or recover.survivor'),
  plan: fieldsFrom(placement, 'hosts', 'outlook', 'snapshotUnknown').describe('The output of recover.plan'),
  sent: distributed
    .optional()
    .describe('The output of snapshot.distribute, once the snapshot is on the hosts'),
  snapshot: verified.optional().describe('The output of snapshot.verify for that snapshot'),
  point: restorePoint.optional().describe('The restore point reached by applying the changes'),
  refusesLogin: z.boolean().default(false).describe('From changes.apply'),
})

const output = z.strictObject({
  brief: text.describe('Problem, action and consequences in a few short lines'),
  problem: text.describe('What is wrong'),
  action: text.describe('What will be done'),
  consequences: text.describe('What will be lost and whether that can be undone'),
  evidence: text.describe('The findings of the survey'),
  loss: z
    .strictObject({ source: text, revision: z.int(), knownRevision: z.int() })
    .describe('The data loss, in the format used by `covers` in an approval and `loss` in a restore'),
  asChosen: z
    .boolean()
    .describe(
      'True if the prepared snapshot has a hash, contains all expected revisions and belongs to this lineage',
    ),
  branch: branchPoint.describe('For timeline.begin'),
  warning: text.describe(
    'A warning that the backup may belong to a different cluster; "" if the backup belongs to this lineage',
  ),
  lost: text.describe('A description of the lost writes; "" if there are none'),
  lostRevisions: z.int().describe('Number of lost revisions (log entries for a survivor); -1 if unknown'),
  takenAt: text.describe('Time of the snapshot in UTC'),
  point: restorePoint.describe(
    'The state that is restored. The path is "" if the snapshot is restored as is',
  ),
  paths: z
    .record(text, text)
    .describe('The copy of the snapshot on each host. Empty until the snapshot has been prepared'),
  revision: z
    .int()
    .describe(
      'The revision stored in the snapshot copy. If changes were applied, this is lower than the cluster revision that the copy represents',
    ),
  bumpBy: z.int().describe('The amount to add to `revision` so that no client sees a revision twice'),
  raised: z.int().describe('The sum of `revision` and `bumpBy`'),
  keys: z.array(z.int()).describe('The acceptable key counts for the restored cluster; empty if unknown'),
})

type Asked = z.output<typeof input>
type Figures = ReturnType<typeof figuresOf>

export const recoverQuestion = definePureAction({
  name: 'recover.question',
  title: 'work out what will be lost',
  doc: 'Computes what a recovery preserves and loses. Returns the text of the approval request, and structured data for the approval and restore steps. Refuses a snapshot that failed verification. Does not contact any host.',
  subject: ['cluster'],
  input,
  output,
  example: { cluster: 'demo' },
  compute: (asked) => {
    const { cluster, survey, planned, compare } = asked.choice
    const { ok = true, whole, fits, why } = asked.snapshot ?? {}
    if (!ok && !(asked.choice.otherNames && whole && fits))
      throw new RefusedError(`This snapshot cannot be used: ${why} Choose another snapshot.`, {
        code: 'restore-impossible',
      })
    const figures = figuresOf(asked)
    const [headline, ...evidence] = survey.summary.split('\n')
    return {
      ...figures,
      brief: linesOf(briefOf(asked, figures)),
      problem: survey.lost
        ? `${cluster} ${quorumState(survey)}. ${headline}`
        : `${cluster} is healthy, but will be rolled back to an earlier state.`,
      action: linesOf(actionOf(asked, figures)),
      consequences: linesOf(consequencesOf(asked, figures)),
      evidence: compare && !planned ? linesOf(evidence) : '',
    }
  },
})

const quorumState = ({ verdict }: Asked['choice']['survey']): string =>
  verdict === 'yes' ? 'has lost quorum' : 'has no reachable quorum'

type Lines = readonly (string | false | undefined)[]

const linesOf = (lines: Lines): string => lines.filter(Boolean).join('\n')

function figuresOf({ choice, sent, snapshot, point = choice.point }: Asked) {
  const { survey, way, host, path, bump } = choice
  const manifest = [...survey.backups, ...(sent?.backups ?? [])].find((one) => one.sha256 === sent?.sha256)
  const within = snapshot?.revision ?? choice.revision
  // After changes are applied to a snapshot, its own revision is lower than the cluster revision that it represents.
  const revision = way === 'survivor' ? choice.revision : (sent?.backups[0]?.revision ?? within)
  const isKnown = survey.whyRevisionUnknown === '' && !choice.planned
  const source = way === 'survivor' ? host : point.path ? `${point.host}:${point.path}` : `${host}:${path}`
  const keys = choice.keys >= 0 ? choice.keys : (manifest?.keys ?? -1)
  // etcdutl counts one key too many if an earlier restore bumped the revision, because that adds an entry without a key
  // (`unsafeBumpBucketsRevision` in etcdutl/snapshot/v3_snapshot.go, 3.6.16). A manifest's count is exact.
  const counted = snapshot?.storageVersion ? [snapshot.totalKey, snapshot.totalKey - 1] : []
  const highest = Math.max(survey.knownRevision, survey.knownIndex, choice.since.revision, revision)
  const bumpBy = bump === 0 ? 0 : Math.max(bump, 2 * (highest - within))
  const origin = originOf(choice, point, manifest)
  const warning = origin ? ownershipWarning(choice.cluster, origin) : ''
  return {
    branch: { replaces: survey.timeline, parent: origin?.timeline ?? '', revision },
    warning,
    ...lostWrites(choice, revision, keys, manifest?.clusterId),
    loss: { source, revision, knownRevision: isKnown ? survey.knownRevision : -1 },
    asChosen: warning === '' && sent?.hashed !== false && point.revision >= choice.point.revision,
    takenAt: manifest?.takenAt ?? ((!choice.named && survey.snapshot.at) || 'an unknown time'),
    point,
    paths: sent?.paths ?? {},
    revision: within,
    bumpBy,
    raised: within + bumpBy,
    keys: keys >= 0 ? [keys] : counted,
  }
}

type Origin = Pick<BackupView, 'clusterId' | 'timeline' | 'ownership'>

/** Returns the origin of the restored data; undefined for a snapshot without a manifest. */
function originOf(
  { survey, way, host, path }: Asked['choice'],
  point: Asked['choice']['point'],
  sent?: Origin,
): Origin | undefined {
  if (way !== 'snapshot') return { clusterId: survey.clusterId, timeline: survey.timeline, ownership: 'own' }
  if (point.path !== '') return point
  const found = survey.backups.find((one) => one.host === host && one.path === path) ?? sent
  // A file supplied by an operator is not in the survey's list of backups.
  const isForeign =
    found?.ownership === 'own' && survey.lineage.length > 0 && !survey.lineage.includes(found.clusterId)
  return isForeign ? { ...found, ownership: 'other' } : found
}

function lostWrites(choice: Asked['choice'], revision: number, keys: number, backupOf = '') {
  const { survey, since } = choice
  const { knownRevision, clusterId } = survey
  if (choice.way === 'survivor') {
    const { text: writes = '', entries = -1, dropped = 0 } = survey.lossByHost[choice.host] ?? {}
    return { lost: entries === 0 && dropped === 0 ? '' : `Later writes: ${writes}`, lostRevisions: entries }
  }
  if (choice.planned && since.revision < 0)
    return {
      lost: 'every later write. They cannot be counted because no member serves this cluster ID.',
      lostRevisions: -1,
    }
  if (choice.planned) {
    const deleted = keys < 0 ? 'all' : Math.max(0, keys - since.older)
    const written = since.names.length === 0 ? '' : ` Written since: ${since.names.join(', ')}.`
    const lost = `${since.revision - revision} revisions so far, plus any written before the cluster stops. ${since.created} keys created since then will be removed, ${since.changed} will revert to their earlier value, and ${deleted} deleted keys will be restored.${written}`
    return { lost, lostRevisions: -1 }
  }
  const isForeign = backupOf !== '' && clusterId !== '' && backupOf !== clusterId
  const why = isForeign
    ? 'The backup and the data directories have different cluster IDs.'
    : survey.whyRevisionUnknown
  const [behind, after] = [Math.max(0, knownRevision - revision), `After revision ${revision}:`]
  if (why === '')
    return {
      lost: behind === 0 ? '' : `${after} ${behind} revisions, up to ${knownRevision}.`,
      lostRevisions: behind,
    }
  const atLeast = behind === 0 ? '' : `, at least ${behind} revisions up to ${knownRevision}`
  return { lost: `${after} an unknown number of revisions${atLeast}. ${why}`, lostRevisions: -1 }
}

function actionOf({ choice, plan }: Asked, { loss, point, takenAt }: Figures): Lines {
  const { way, survey, planes, planned, acknowledgeUnreachable: off } = choice
  const confirmed = off.length > 0 && `Hosts that you confirm are off: ${off.join(', ')}.`
  if (way === 'start')
    return [`Start etcd on ${choice.startable.join(', ')} with the existing data.`, confirmed]
  const held =
    choice.path === ''
      ? `revision ${loss.revision} or later`
      : `revision ${loss.revision}, ${choice.keys} keys`
  const hasRivals = survey.hosts.some(
    ({ host, member, data }) => host !== choice.host && member !== '' && data === 'there',
  )
  const bare = plan.hosts.filter((host) => planes.length > 0 && !planes.includes(host))
  return [
    way === 'survivor'
      ? `Rebuild the cluster from the data of ${choice.member} on ${choice.host}${loss.revision > 0 ? ` (${held})` : ''}.`
      : `Restore all members from ${loss.source}${point.path ? `. ${point.text}` : `, revision ${loss.revision}, taken at ${takenAt}.`}`,
    way === 'survivor' &&
      !choice.named &&
      choice.path === '' &&
      hasRivals &&
      'If another member turns out to have newer data once all members have stopped, that data will be used instead.',
    planned && survey.lost && 'The cluster has lost quorum, so its current state cannot be backed up.',
    !survey.lost &&
      'The current state will be backed up first. Then all members will stop, and the cluster will be unavailable until they are restored.',
    `The old members ${way === 'survivor' && choice.path !== '' ? 'are stopped and' : 'will be'} fenced, and the cluster ${choice.identity === 'same' ? 'will keep its' : 'will get a new'} ID. The members will be ${plan.outlook}`,
    bare.length > 0 && `No API server runs on ${bare.join(', ')}.`,
    planes.length > 0 &&
      `The Kubernetes control plane stops on ${planes.join(', ')} until etcd is back. Pods keep running, but failed pods will not be replaced.`,
    confirmed,
  ]
}

const ignoresSurvivor = ({ way, planned, survey }: Asked['choice']): boolean =>
  way === 'snapshot' && !planned && survey.recommend === 'survivor'

function consequencesOf({ choice, plan, sent, refusesLogin }: Asked, { lost, warning }: Figures): Lines {
  const { way, survey, planned } = choice
  if (way === 'start' && survey.decision === 'quorum-members-stopped') return ['None.']
  if (way === 'start') return [survey.recommend === 'start' ? survey.because : 'None expected.']
  const isRead = way === 'survivor' ? choice.path !== '' : sent !== undefined
  return [
    !planned && warning,
    !planned && survey.needless,
    ignoresSurvivor(choice) &&
      `The data on ${survey.survivor.host} may be newer than this snapshot. To use it, reject and run ${choice.planes.length > 0 ? 'kubernetes-restore' : 'etcd-recover'} with way=survivor.`,
    isRead
      ? lost || 'No acknowledged writes will be lost.'
      : survey[way === 'survivor' ? way : 'snapshot'].loses,
    ...(way === 'snapshot' ? (sent?.unknown ?? plan.snapshotUnknown) : []),
    ...(way === 'snapshot' && isRead && !choice.named && !planned ? survey.rejected : []),
    revivedLeases,
    way === 'snapshot' && 'Any etcd users, roles and passwords will be replaced by those in the snapshot.',
    refusesLogin &&
      'THIS SNAPSHOT REJECTS THE PASSWORD IN THE INVENTORY. Approve only if you have the password that was valid when it was taken, and update the inventory when the members start.',
    choice.planes.length > 0
      ? 'Objects deleted after the restore point will reappear, and kubelets will terminate pods created after it. The run lists both.'
      : 'Restart all clients that watch the cluster afterwards.',
    survey.unreachable.length > 0 &&
      `If ${survey.unreachable.join(', ')} should come back, run etcd-fence-returned: an old member serves stale data, and a majority of old members accepts writes.`,
    'This cannot be undone once the restored cluster serves requests. The old data is kept on the hosts.',
  ]
}

/** The short form of the request. It fits on a phone and mentions every warning in the full text. */
function briefOf(asked: Asked, figures: Figures): Lines {
  const { cluster, way, survey, planned, planes, acknowledgeUnreachable: off } = asked.choice
  const warnings = [
    figures.warning !== '' && "maybe another cluster's backup",
    way !== 'start' && !planned && survey.needless !== '' && 'a restart would lose nothing',
    ignoresSurvivor(asked.choice) && 'a survivor may have newer data',
    asked.sent?.hashed === false && 'no hash',
    asked.refusesLogin && 'password differs',
  ].filter(Boolean)
  return [
    `${cluster} ${survey.lost ? quorumState(survey) : 'is healthy'}.`,
    `Proposed: ${proposalOf(asked, figures)}${planes.length > 0 ? ', with Kubernetes stopped' : ''}.`,
    way === 'start'
      ? 'No data loss is expected.'
      : `Data loss: ${lossOf(asked, figures)}. This cannot be undone.`,
    off.length > 0 && `You confirm that ${listed(off, 3)} ${off.length === 1 ? 'stays' : 'stay'} off.`,
    warnings.length > 0 && `WARNING: ${warnings.join('; ')}.`,
  ]
}

function proposalOf({ choice: { way, startable, member, survey } }: Asked, { point }: Figures): string {
  if (way === 'start') return `start etcd on ${listed(startable, 3)}`
  if (way === 'survivor') return `rebuild it from ${member}`
  return survey.lost ? 'restore a backup' : `stop it and restore revision ${point.revision}`
}

function lossOf(
  { choice: { way, host, survey }, sent }: Asked,
  { lostRevisions, point, takenAt }: Figures,
): string {
  if (way === 'survivor') {
    if (lostRevisions === 0 && !survey.lossByHost[host]?.dropped) return 'none'
    const ledMs = ledUntil(Date.parse(survey.hosts.find((one) => one.host === host)?.leaderLostAt ?? ''))
    return ledMs > 0
      ? `possibly writes after ${utcOf(new Date(ledMs).toISOString())}`
      : 'writes that only other members had'
  }
  if (sent && lostRevisions === 0) return 'none'
  const wholeUntil = utcOf(point.wholeUntil || point.takenAt || takenAt)
  return wholeUntil ? `any writes after ${wholeUntil}` : 'all writes since the backup (age unknown)'
}

const utcOf = (time: string): string =>
  /^\d{4}-/.test(time) ? `${time.slice(0, 19).replace('T', ' ')} UTC` : ''
