import { z } from 'zod'
import { restorePoint } from '../../backup/continuous/point.ts'
import { placement } from './plan.ts'
import { replacedLeases } from '../restore/replace-leases.ts'
import { distributed } from '../restore/snapshot-distribute.ts'
import { verified } from '../restore/snapshot-verify.ts'
import { triedSurvivor } from '../restore/survivor.ts'
import { type Copy, nameCopy, isInPlace, placeOf, type SurvivorCopy } from '../survey/copy.ts'
import { atPoint } from '../survey/find-backups.ts'
import { type RecoverySurvey, survey } from '../survey/survey-view.ts'
import { chooseSource, refusal } from './decide.ts'
import {
  commandForCopy,
  type RecoveryDecision,
  decision,
  isNamed,
  isRestoring,
  type Restoring,
  wayOf,
} from './decision.ts'
import { assessLoss } from './loss.ts'

const [text, texts] = [z.string(), z.array(z.string())]

const records = z.array(z.unknown())

/** See the outputs of kubernetes.lost and kubernetes.pods.unknown. */
export const kubernetesOutcome = z.object({
  lostObjects: records,
  moreObjects: z.int(),
  revivedObjects: records,
  moreRevived: z.int(),
  formerData: text,
  unknownPods: records,
  otherNodes: texts,
  apiServers: texts,
  notKnown: texts,
})

/** The results of a recovery's steps so far. */
const progress = z.object({
  plan: placement.describe('From recover.plan'),
  tried: triedSurvivor.optional().describe('From survivor.try'),
  changes: z
    .object({ path: text, point: restorePoint, refusesLogin: z.boolean() })
    .optional()
    .describe('From changes.apply'),
  sent: distributed.optional().describe('From snapshot.distribute'),
  snapshot: verified.optional().describe('From snapshot.verify'),
  replaced: replacedLeases.optional().describe('From leases.replace'),
  saved: texts.optional().describe('The backups of the clusters that were serving, as HOST:PATH'),
  restored: z
    .object({
      alarm: text,
      backup: text,
      backupHost: text,
      patroni: texts,
      patroniAdvice: texts,
      encrypted: text,
    })
    .optional()
    .describe('The outcome of the restore'),
  kubernetes: kubernetesOutcome.optional().describe('The outcome of starting the control plane'),
})

export const evidence = progress.partial().extend({
  survey: survey.optional().describe('From a later recover.survey'),
  point: restorePoint.optional().describe('From a later backup.point'),
})

export const revised = decision.extend({
  progress: progress.describe('What the steps have found and done so far'),
})

export type NewEvidence = z.output<typeof evidence>
export type Revised = z.output<typeof revised>

/** Applies new evidence to a decision. Throws `RefusedError` if the recovery cannot go on. */
export function revise(
  before: RecoveryDecision & { readonly progress?: Revised['progress'] | undefined },
  { survey: later, point, ...more }: NewEvidence,
): Revised {
  const { plan, ...known } = { ...before.progress, ...more }
  if (!plan) throw new Error('A decision cannot be revised without its plan.')
  let now: RecoveryDecision = later && isRestoring(before) ? resurveyed(before, later) : before
  if (isRestoring(now)) {
    const source = withEvidence(now, { ...more, point })
    const copies = now.survey.copies.map((one) => (placeOf(one) === placeOf(source) ? source : one))
    const chosen = { ...now, source, survey: { ...now.survey, copies } }
    now = { ...chosen, ...assessLoss(chosen) }
  }
  if (now.request.identity === 'same' && (now.source.kind !== 'survivor' || now.source.aside))
    throw refusal("identity=same needs a member's data with its log, in place. Use identity=new.")
  return { ...now, progress: { ...known, plan } }
}

/** Chooses again, once the members have stopped or the large files have been read. */
function resurveyed(before: Restoring, later: RecoverySurvey): RecoveryDecision {
  const { request, situation, survey: first, stopsFirst } = before
  if (!later.lost && (situation === 'down' || stopsFirst))
    throw refusal(`${request.cluster} may have quorum again: ${later.why} Run etcd-inspect.`)
  const returned = later.hosts.filter(
    ({ host, data }) => data === 'there' && first.unreachable.includes(host),
  )
  if (returned.length > 0)
    throw refusal(
      `${returned.map(({ host }) => host).join(', ')} can be reached again and may have newer data. Restart the recovery.`,
    )
  const { copies, named } = situation === 'replace' && stopsFirst ? reread(first, later) : later
  // The state of the hosts stays as it was before the run, which is what a rollback returns to.
  const hosts = first.hosts.map((one) => ({
    ...one,
    ...later.hosts.filter(({ host }) => host === one.host).map(({ lastEnd, why }) => ({ lastEnd, why }))[0],
  }))
  const { rejected, unlisted, unknown, claimedRevision, backupVerdict, partial } = later
  const current = {
    ...first,
    ...{ hosts, copies, named, rejected, unlisted, unknown, claimedRevision, backupVerdict, partial },
    stranded: later.stranded,
    // The first survey may not have read the databases.
    diagnosis: situation === 'down' && !stopsFirst ? later.diagnosis : first.diagnosis,
    hasLostWrites: first.hasLostWrites || later.hasLostWrites || before.givenUp.length > 0,
  }
  // Members that keep running cannot be read, so only the backups are compared again.
  const way = stopsFirst ? request.way : wayOf(before.source)
  const restoring = {
    ...current,
    setAside: [],
    diagnosis: { ...first.diagnosis, method: 'restore' },
  } satisfies RecoverySurvey
  const { source, because } = chooseSource({ situation, survey: restoring, request: { ...request, way } })
  return { ...before, survey: current, source, because: stopsFirst ? because : before.because }
}

/** Once the wrong cluster has stopped, nothing shows that it was the wrong one, so only the figures are taken over. */
function reread(first: RecoverySurvey, later: RecoverySurvey): Pick<RecoverySurvey, 'copies' | 'named'> {
  const update = (one: Copy): Copy | [] => {
    if (!isInPlace(one)) return one
    const read = later.copies.find((other) => placeOf(other) === placeOf(one))
    const { standing, versus, ownWrites, clusterId, timeline } = one
    // Clients may have written while the question was open.
    const latestKeys = standing === 'served' && read?.latestKeys.length ? read.latestKeys : one.latestKeys
    return read ? { ...read, standing, versus, ownWrites, latestKeys, clusterId, timeline } : []
  }
  return { copies: first.copies.flatMap(update), named: first.named && [update(first.named)].flat()[0] }
}

function withEvidence(now: Restoring, { tried, point, changes, sent, snapshot }: NewEvidence): Copy {
  const { source, request } = now
  if (snapshot) requireUsable(snapshot, now)
  if (source.kind === 'survivor') return tried ? opened(source, tried, now) : source
  if (source.kind === 'database')
    return snapshot ? { ...source, evidence: 'verified', revision: snapshot.revision } : source
  const backup = atPoint(source, changes?.point.path ? changes.point : point)
  if (!snapshot) return backup
  // After changes are applied to a snapshot, its own revision is lower than the cluster revision that it represents.
  const [manifest] = sent?.backups ?? []
  const keys = request.keys >= 0 ? request.keys : (manifest?.keys ?? -1)
  return {
    ...backup,
    evidence: 'verified',
    revision: manifest?.revision ?? snapshot.revision,
    keys: keys >= 0 ? keys : undefined,
    isBare: sent?.hashed === false,
  }
}

function requireUsable(
  { ok, whole, fits, why }: z.output<typeof verified>,
  { request, source }: Restoring,
): void {
  if (ok || (whole && fits && (request.otherNames !== 'refuse' || source.kind !== 'backup'))) return
  throw refusal(`This snapshot cannot be used: ${why} Choose another snapshot.`)
}

function opened(
  source: SurvivorCopy,
  { result }: z.output<typeof triedSurvivor>,
  { request, survey: { copies } }: Restoring,
): Copy {
  if (result.kind === 'rejected') {
    const { log: _unusable, ...database } = source
    return { ...database, kind: 'database' }
  }
  const { memberId, revision, keys } = result
  const instead = (backup: Copy | undefined) =>
    backup ? ` Restore the backup with ${commandForCopy(request, backup)}.` : ''
  const backup = copies.find(({ kind, standing }) => kind === 'backup' && standing === 'candidate')
  if (memberId !== source.memberId || revision < (source.revision ?? 0))
    throw refusal(
      `The copy of ${nameCopy(source)} started with revision ${revision} and member ID ${memberId}, but the original has ${source.revision} and ${source.memberId}. Do not use this copy.${instead(backup)}`,
    )
  if (
    backup &&
    !isNamed(request) &&
    source.versus[placeOf(backup)] === 'related' &&
    (backup.revision ?? 0) > revision
  )
    throw refusal(
      `The newest valid backup is at revision ${backup.revision}, but ${nameCopy(source)} is only at ${revision}. Run again with way=snapshot. To use this data anyway, set host=${source.host}.`,
    )
  return { ...source, evidence: 'verified', revision, keys }
}
