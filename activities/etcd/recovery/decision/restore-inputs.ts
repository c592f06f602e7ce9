import { z } from 'zod'
import { noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { branchPoint } from '../restore/begin-timeline.ts'
import { noneReplaced, replacedLeases } from '../restore/replace-leases.ts'
import { databaseFile, placeOf } from '../survey/copy.ts'
import { type RecoveryDecision, isRestoring } from './decision.ts'
import { knownRevision } from './loss.ts'
import type { Revised } from './revise.ts'

const [text, whole] = [z.string(), z.int()]

/** The inputs of the actions that carry out a decision. */
export const restoreInputs = z.strictObject({
  harm: z
    .strictObject({ source: text, revision: whole, knownRevision: whole })
    .describe('The data loss, in the format of `covers` in an approval and of `loss` in a restore'),
  host: text.describe('The host of the file to restore, or of the survivor'),
  path: text.describe('That file, once it exists'),
  directory: text.describe("The survivor's directory, if it was moved aside"),
  log: text.describe('The log of that directory'),
  point: restorePoint.describe('The restore point. Its path is "" if the snapshot is restored as is'),
  oldHosts: z.array(text).describe('The reachable hosts that have a member, data or a running etcd'),
  formerId: text.describe('The cluster ID that hosts which are left out may return with'),
  branch: branchPoint.describe('For timeline.begin'),
  isUnfinished: z.boolean().describe('True if a start completes an interrupted restore'),
  isUnrecorded: z.boolean().describe('True if that restore has no timeline yet'),
  replacesLeases: z.boolean().describe('True if the leases must be replaced before the cluster serves'),
  replaced: replacedLeases.describe('The result of that'),
  paths: z.record(text, text).describe('The copy of the snapshot on each host, once it has been sent'),
  revision: whole.describe('The revision stored in that copy'),
  bumpBy: whole.describe('The amount to add to `revision` so that no client sees a revision twice'),
  keys: z.array(whole).describe('The acceptable key counts for the restored cluster; empty if unknown'),
})

/** False if the data is known to have every write, so that its leases are valid. */
export const mayLoseWrites = ({ source, loss }: RecoveryDecision): boolean =>
  source.kind !== 'start' && (source.kind !== 'survivor' || loss.kind !== 'none')

export const oldHostsOf = ({ survey }: RecoveryDecision): string[] =>
  survey.hosts
    .filter(
      ({ reachable, member, data, service }) =>
        reachable && (member !== '' || data === 'there' || service === 'restarting'),
    )
    .map(({ host }) => host)

export function restoreInputsOf(decision: Revised): z.output<typeof restoreInputs> {
  const { request, survey, loss, progress } = decision
  const { sent, snapshot, replaced = noneReplaced } = progress
  const source = isRestoring(decision) ? decision.source : undefined
  const data = source?.kind === 'backup' ? undefined : source
  const within = snapshot?.revision ?? source?.revision ?? 0
  const seen = survey.copies.flatMap((one) => [
    one.revision ?? 0,
    (one.kind === 'survivor' && one.log?.index) || 0,
  ])
  const highest = Math.max(
    ...seen,
    knownRevision(survey),
    request.since?.revision ?? 0,
    source?.revision ?? 0,
  )
  // If only some members bumped their revision, they would disagree on every later write.
  const bumps = request.bump > 0 && !snapshot?.cannotBump.length
  // etcdutl counts one key too many if an earlier restore bumped the revision, because that adds an entry without a key
  // (`unsafeBumpBucketsRevision` in etcdutl/snapshot/v3_snapshot.go, 3.6.16). A manifest's count is exact.
  const counted = snapshot?.storageVersion ? [snapshot.totalKey, snapshot.totalKey - 1] : []
  // The history that the cluster had lost becomes its own again.
  const isApart =
    source?.standing === 'candidate' && !survey.lineage.includes(source.clusterId ?? survey.clusterId)
  const timeline = source?.timeline ?? (data ? survey.timeline : '')
  const unfinished = source ? undefined : survey.unfinished
  return {
    harm: {
      source: source ? placeOf(source) : '',
      revision: source?.revision ?? -1,
      knownRevision: source && (loss.kind === 'none' || loss.kind === 'exact') ? knownRevision(survey) : -1,
    },
    ...fileOf(decision),
    directory: data?.aside ? data.path : '',
    log: data?.aside?.log ?? '',
    point: (source?.kind === 'backup' && source.point) || noPoint,
    oldHosts: oldHostsOf(decision),
    formerId: unfinished?.formerId ?? ((isApart && source.clusterId) || survey.clusterId),
    branch: {
      replaces: unfinished?.replaces ?? (isApart ? timeline : survey.timeline),
      parent: timeline,
      revision: source?.revision ?? 0,
      ...(data && { source: placeOf(data) }),
    },
    isUnfinished: unfinished !== undefined,
    isUnrecorded: unfinished?.replaces !== undefined,
    replacesLeases: mayLoseWrites(decision) && !request.keepLeases,
    replaced,
    paths: { ...sent?.paths, ...replaced.paths },
    revision: replaced.revision || within,
    bumpBy: bumps ? Math.max(request.bump, 2 * (highest - within)) : 0,
    keys: (source?.keys === undefined ? counted : [source.keys]).map((count) => count + replaced.addedKeys),
  }
}

function fileOf({ source, progress: { plan, tried, changes } }: Revised): Record<'host' | 'path', string> {
  if (source.kind === 'start') return { host: '', path: '' }
  if (source.kind === 'backup')
    return changes
      ? { host: plan.hosts[0] ?? '', path: changes.path }
      : { host: source.host, path: source.path }
  if (source.kind === 'database') return { host: source.host, path: databaseFile(source) }
  return { host: source.host, path: tried?.result.kind === 'opened' ? tried.result.path : '' }
}
