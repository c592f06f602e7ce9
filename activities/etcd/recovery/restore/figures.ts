import { z } from 'zod'
import { fieldsFrom } from '../../../engine/action/pure-action.ts'
import { ownershipWarning } from '../../backup/snapshots/timeline.ts'
import type { BackupView } from '../../backup/snapshots/view.ts'
import { type RestorePoint, restorePoint } from '../../backup/continuous/point.ts'
import { type RecoveryChoice, recoveryChoice, recoveryRequest } from './choice.ts'
import { placement } from './plan.ts'
import { distributed } from './snapshot-distribute.ts'
import { verified } from './snapshot-verify.ts'
import { replacedLeases, noneReplaced } from './replace-leases.ts'

/** Computes what a recovery keeps and loses. */

export const recoveryQuestion = z.strictObject({
  cluster: recoveryRequest.cluster,
  choice: recoveryChoice.describe('The output of recover.choose or recover.survivor'),
  plan: fieldsFrom(
    placement,
    'hosts',
    'outlook',
    'snapshotUnknown',
    'endpointsBefore',
    'endpoints',
    'patroni',
    'backups',
  ).describe('The output of recover.plan'),
  sent: distributed
    .optional()
    .describe('The output of snapshot.distribute, once the snapshot is on the hosts'),
  snapshot: verified.optional().describe('The output of snapshot.verify for that snapshot'),
  point: restorePoint.optional().describe('The restore point reached by applying the changes'),
  refusesLogin: z.boolean().default(false).describe('From changes.apply'),
  replaced: replacedLeases.default(noneReplaced).describe('The output of leases.replace'),
})

export type RecoveryQuestion = z.output<typeof recoveryQuestion>
export type RecoveryFigures = ReturnType<typeof recoveryFigures>

/** The plan has the manifest of the first choice, which may have turned out to be damaged. */
export const chosenBackup = ({ survey, host, path }: RecoveryChoice, plan: RecoveryQuestion['plan']) =>
  survey.backups.find((one) => one.host === host && one.path === path) ?? plan.backups[0]

/** True if a damaged or missing segment of the continuous backup ended the changes early. */
export const isCutShort = ({ point, survey, way, named, planned }: RecoveryChoice, reached: RestorePoint) =>
  reached.revision <
  Math.max(point.revision, way !== 'snapshot' || named || planned ? 0 : survey.claimedRevision)

/** True if a survivor is known to lack revisions. Only its tested copy has replayed the log and has an exact revision. */
export const isBehind = ({ path, revision, survey }: RecoveryChoice) =>
  path !== '' && survey.conflicts.length === 0 && revision < survey.knownRevision

export function recoveryFigures({
  choice,
  plan,
  sent,
  snapshot,
  point = choice.point,
  replaced,
}: RecoveryQuestion) {
  const { survey, way, host, path, bump } = choice
  const { sha256 } = sent ?? chosenBackup(choice, plan) ?? {}
  const manifest = [...survey.backups, ...(sent ?? plan).backups].find((one) => one.sha256 === sha256)
  const within = snapshot?.revision ?? (choice.named && manifest ? manifest.revision : choice.revision)
  // After changes are applied to a snapshot, its own revision is lower than the cluster revision that it represents.
  const revision = way === 'survivor' ? choice.revision : (sent?.backups[0]?.revision ?? within)
  const isRead = snapshot !== undefined || (way === 'survivor' && path !== '')
  const isKnown = survey.whyRevisionUnknown === '' && !choice.planned && !choice.over
  const source = way === 'survivor' ? host : point.path ? `${point.host}:${point.path}` : `${host}:${path}`
  const keys = choice.keys >= 0 ? choice.keys : (manifest?.keys ?? -1)
  // etcdutl counts one key too many if an earlier restore bumped the revision, because that adds an entry without a key
  // (`unsafeBumpBucketsRevision` in etcdutl/snapshot/v3_snapshot.go, 3.6.16). A manifest's count is exact.
  const counted = snapshot?.storageVersion ? [snapshot.totalKey, snapshot.totalKey - 1] : []
  const highest = Math.max(survey.knownRevision, survey.knownIndex, choice.since.revision, revision)
  // If only some members bumped their revision, they would disagree on every later write.
  const cannotBump = bump === 0 ? [] : (snapshot?.cannotBump ?? [])
  const bumpBy = bump === 0 || cannotBump.length > 0 ? 0 : Math.max(bump, 2 * (highest - within))
  const origin = originOf(choice, point, manifest)
  const warning = origin ? ownershipWarning(choice.cluster, origin) : ''
  const writes = lostWrites(choice, revision, keys, manifest?.clusterId)
  const mayLoseWrites =
    way === 'snapshot' || (way === 'survivor' && (writes.lostRevisions !== 0 || writes.lost !== ''))
  const stored = replaced.revision || within
  return {
    mayLoseWrites,
    replacesLeases: mayLoseWrites && !choice.keepLeases,
    replaced,
    branch: { replaces: survey.timeline, parent: origin?.timeline ?? '', revision },
    warning,
    ...writes,
    loss: {
      source,
      revision: isRead || revision > 0 ? revision : -1,
      knownRevision: isKnown ? survey.knownRevision : -1,
    },
    asChosen:
      cannotBump.length === 0 &&
      (way === 'survivor' || (warning === '' && sent?.hashed !== false && !isCutShort(choice, point))),
    takenAt: manifest?.takenAt ?? ((!choice.named && survey.snapshot.at) || 'an unknown time'),
    point,
    paths: { ...sent?.paths, ...replaced.paths },
    revision: stored,
    bumpBy,
    raised: stored + bumpBy,
    keys: (keys >= 0 ? [keys] : counted).map((count) => count + replaced.addedKeys),
  }
}

type Origin = Pick<BackupView, 'clusterId' | 'timeline' | 'ownership'>

/** Returns the origin of the restored data; undefined for a snapshot without a manifest. */
function originOf(choice: RecoveryChoice, point: RestorePoint, sent?: Origin): Origin | undefined {
  const { survey, way, host, path } = choice
  if (way !== 'snapshot') return { clusterId: survey.clusterId, timeline: survey.timeline, ownership: 'own' }
  if (point.path !== '') return point
  const found = survey.backups.find((one) => one.host === host && one.path === path) ?? sent
  // A file supplied by an operator is not in the survey's list of backups.
  const isForeign =
    found?.ownership === 'own' && survey.lineage.length > 0 && !survey.lineage.includes(found.clusterId)
  return isForeign ? { ...found, ownership: 'other' } : found
}

function lostWrites(choice: RecoveryChoice, revision: number, keys: number, backupOf = '') {
  const { survey, since } = choice
  const { knownRevision, clusterId } = survey
  if (choice.over)
    return {
      lost: 'every write that the restored data lacks, including those made until the cluster stops.',
      lostRevisions: -1,
    }
  if (choice.way === 'survivor') {
    const { text: writes = '', entries = -1, dropped = 0 } = survey.lossByHost[choice.host] ?? {}
    const known = isBehind(choice) ? `At least revisions ${revision + 1} to ${knownRevision}. ` : ''
    const lost = entries === 0 && dropped === 0 ? '' : `${known}Later writes: ${writes}`
    return { lost, lostRevisions: entries }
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
