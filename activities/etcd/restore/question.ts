import { z } from 'zod'
import { revivedLeases } from '../../../views/recovery.ts'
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
import { briefOf } from './question-brief.ts'

const text = z.string()

const input = z.strictObject({
  cluster: recoveryRequest.cluster,
  choice: recoveryChoice.describe('The output of recover.choose or recover.survivor'),
  plan: fieldsFrom(placement, 'hosts', 'outlook', 'snapshotUnknown').describe('The output of recover.plan'),
  sent: distributed
    .optional()
    .describe('The output of snapshot.distribute, once the snapshot is on the hosts'),
  snapshot: verified.optional().describe('The output of snapshot.verify for it'),
  point: restorePoint.optional().describe('The state that its changes have reached'),
  refusesLogin: z.boolean().default(false).describe('From changes.apply'),
})

const output = z.strictObject({
  brief: text.describe('Problem, action and consequences in a few short lines'),
  problem: text.describe('What is wrong'),
  action: text.describe('What will be done'),
  consequences: text.describe('What is lost, and whether that can be undone'),
  evidence: text.describe('What the survey has found'),
  loss: z
    .strictObject({ source: text, revision: z.int(), knownRevision: z.int() })
    .describe('The data loss, as `covers` of an approval and `loss` of a restore take it'),
  asChosen: z
    .boolean()
    .describe(
      'The prepared snapshot has a hash, and all revisions that were expected, and is of this lineage',
    ),
  branch: branchPoint.describe('For timeline.begin'),
  warning: text.describe('That the backup may belong to another cluster; "" if it is of this lineage'),
  lost: text.describe('The lost writes as sentences; "" if there are none'),
  lostRevisions: z.int().describe('Their number, for a survivor in log entries; -1 if it is unknown'),
  takenAt: text.describe('Time of the snapshot in UTC'),
  point: restorePoint.describe('The state that is restored; its path is "" if that is the snapshot as it is'),
  paths: z.record(text, text).describe('The copy of the snapshot on each host; empty before it is prepared'),
  revision: z.int().describe('The revision within that copy, which is lower if it has changes'),
  bumpBy: z.int().describe('The number to add to it, so that no client sees a revision twice'),
  raised: z.int().describe('The sum of both'),
  keys: z.array(z.int()).describe('The numbers of keys that the restored cluster may have; empty if unknown'),
})

type Asked = z.output<typeof input>
type Figures = ReturnType<typeof figuresOf>

export const recoverQuestion = definePureAction({
  name: 'recover.question',
  title: 'work out what will be lost',
  doc: 'Computes what a recovery keeps and loses: as data for its approval and its restore, and as the text of its question. Refuses a snapshot that has failed its verification. Asks no host.',
  subject: ['cluster'],
  input,
  output,
  example: { cluster: 'demo' },
  compute: (asked) => {
    const { cluster, survey, planned, compare } = asked.choice
    const { ok = true, whole, fits, why } = asked.snapshot ?? {}
    if (!ok && !(asked.choice.otherNames && whole && fits))
      throw new RefusedError(`This snapshot cannot be used: ${why} Choose another.`, {
        code: 'restore-impossible',
      })
    const figures = figuresOf(asked)
    const [headline, ...evidence] = survey.summary.split('\n')
    const state = survey.verdict === 'yes' ? 'has lost its quorum' : 'has no quorum that can be reached'
    return {
      ...figures,
      brief: linesOf(briefOf(asked, figures)),
      problem: survey.lost
        ? `${cluster} ${state}. ${headline}`
        : `${cluster} is healthy, but will go back in time.`,
      action: linesOf(actionOf(asked, figures)),
      consequences: linesOf(consequencesOf(asked, figures)),
      evidence: compare && !planned ? linesOf(evidence) : '',
    }
  },
})

type Lines = readonly (string | false | undefined)[]

const linesOf = (lines: Lines): string => lines.filter(Boolean).join('\n')

function figuresOf({ choice, sent, snapshot, point = choice.point }: Asked) {
  const { survey, way, host, path, bump } = choice
  const manifest = [...survey.backups, ...(sent?.backups ?? [])].find((one) => one.sha256 === sent?.sha256)
  const within = snapshot?.revision ?? choice.revision
  // A snapshot with changes has fewer revisions than it stands for.
  const revision = way === 'survivor' ? choice.revision : (sent?.backups[0]?.revision ?? within)
  const isKnown = survey.whyRevisionUnknown === '' && !choice.planned
  const source = way === 'survivor' ? host : point.path ? `${point.host}:${point.path}` : `${host}:${path}`
  const keys = choice.keys >= 0 ? choice.keys : (manifest?.keys ?? -1)
  // etcdutl counts one key too many if an earlier restore raised the revision, because that adds an entry without a key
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
    takenAt: manifest?.takenAt ?? ((!choice.named && survey.snapshot.at) || 'a time that nothing tells'),
    point,
    paths: sent?.paths ?? {},
    revision: within,
    bumpBy,
    raised: within + bumpBy,
    keys: keys >= 0 ? [keys] : counted,
  }
}

type Origin = Pick<BackupView, 'clusterId' | 'timeline' | 'ownership'>

/** Returns whose data is restored; undefined for a snapshot without a manifest. */
function originOf(
  { survey, way, host, path }: Asked['choice'],
  point: Asked['choice']['point'],
  sent?: Origin,
): Origin | undefined {
  if (way !== 'snapshot') return { clusterId: survey.clusterId, timeline: survey.timeline, ownership: 'own' }
  if (point.path !== '') return point
  const found = survey.backups.find((one) => one.host === host && one.path === path) ?? sent
  // A file that a person has brought is in no list.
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
      lost: 'every later write. They cannot be counted, because no member serves this cluster ID.',
      lostRevisions: -1,
    }
  if (choice.planned) {
    const deleted = keys < 0 ? 'all' : Math.max(0, keys - since.older)
    const written = since.names.length === 0 ? '' : ` Written since: ${since.names.join(', ')}.`
    const lost = `${since.revision - revision} revisions so far, and all until the stop. ${since.created} keys were created since and will go, ${since.changed} get their former value, and ${deleted} that were deleted come back.${written}`
    return { lost, lostRevisions: -1 }
  }
  const isForeign = backupOf !== '' && clusterId !== '' && backupOf !== clusterId
  const why = isForeign
    ? 'The backup belongs to another cluster ID than the data directories.'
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
    return [`Start etcd on ${choice.startable.join(', ')} with the data that is there.`, confirmed]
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
      'If the data of another member proves to be newer once all have stopped, that is used.',
    planned && survey.lost && 'The quorum is lost, so there is no backup of the present.',
    !survey.lost &&
      'A backup of the present is taken first. Then all members stop, and serve nobody until they are restored.',
    `The old members are fenced, and the cluster ${choice.identity === 'same' ? 'keeps its' : 'gets a new'} ID. The members will be ${plan.outlook}`,
    bare.length > 0 && `No API server runs on ${bare.join(', ')}.`,
    planes.length > 0 &&
      `The Kubernetes control plane stops on ${planes.join(', ')} until etcd is back. Pods keep running, but nothing replaces one that fails.`,
    confirmed,
  ]
}

function consequencesOf({ choice, plan, sent, refusesLogin }: Asked, { lost, warning }: Figures): Lines {
  const { way, survey, planned } = choice
  if (way === 'start' && survey.decision === 'quorum-members-stopped') return ['None.']
  if (way === 'start') return [survey.recommend === 'start' ? survey.because : 'None is expected.']
  const isRead = way === 'survivor' ? choice.path !== '' : sent !== undefined
  return [
    !planned && warning,
    !planned && survey.needless,
    isRead ? lost || 'No acknowledged write is lost.' : survey[way === 'survivor' ? way : 'snapshot'].loses,
    ...(way === 'snapshot' ? (sent?.unknown ?? plan.snapshotUnknown) : []),
    ...(way === 'snapshot' && isRead && !choice.named && !planned ? survey.rejected : []),
    revivedLeases,
    way === 'snapshot' && 'Users, roles and passwords, if etcd has any, become those of the snapshot.',
    refusesLogin &&
      'THAT SNAPSHOT REFUSES THE PASSWORD IN THE INVENTORY. Approve only if you have the password of that time, and put it there when the members start.',
    choice.planes.length > 0
      ? 'Objects that were deleted after the restored state exist again, and kubelets end the pods that were created after it. The run names both.'
      : 'Restart all clients that watch the cluster afterwards.',
    survey.unreachable.length > 0 &&
      `Should ${survey.unreachable.join(', ')} come back, run etcd-fence-returned: an old member serves old data, and a majority of them accepts writes.`,
    'This cannot be undone once the restored cluster serves. The old data is kept on the hosts.',
  ]
}
