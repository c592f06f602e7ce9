import { attempt } from '../../../common/failure.ts'
import { judgeHashes, type MemberHash } from '../../access/client/compare-hashes.ts'
import { hashDatabase } from '../../access/database/read-database.ts'
import { type ClusterScope, etcdHost } from '../../access/host/etcd-host.ts'
import { endpointOn } from '../../backup/history/served.ts'
import type { ObservedHost } from '../../diagnosis/observe/observation.ts'
import { compareByLog, type Examined, type HashEvidence } from './compare-copies.ts'
import { type DirectoryCopy, isInPlace, placeOf } from './copy.ts'

/** Each hash reads a whole database. */
const mostPairs = 8

interface Wanted {
  /** Compare the copies that have no logs in common, because there may be several histories. */
  readonly isInDoubt: boolean
  readonly isDown: boolean
  /** The members that are serving may have different keys. */
  readonly isMixed: boolean
  /** Compare the stopped members too, whose logs do not show a corrupted database. */
  readonly ofMembers: boolean
}

type Pair = readonly [Examined, Examined]

const revisionOf = ({ copy, manifest }: Examined): number => manifest?.revision ?? copy.revision ?? 0

function pairsToHash(
  all: readonly Examined[],
  { isInDoubt, isDown, isMixed, ofMembers }: Wanted,
): readonly Pair[] {
  const sorted = all.filter((one) => revisionOf(one) > 1).toSorted((a, b) => revisionOf(b) - revisionOf(a))
  const isStopped = ({ copy }: Examined) => isInPlace(copy) && !copy.isRunning
  // A member that runs without a leader hashes its keys without a copy, and has no clients to delay.
  const isIdle = ({ copy }: Examined) => isInPlace(copy) && copy.isRunning && isDown
  // A backup at the members' revision would be said to lose nothing.
  const isLevel = (one: Examined, backup: Examined) =>
    one === sorted.find(isStopped) && revisionOf(one) === revisionOf(backup)
  const isLoose = ({ copy, reversals }: Examined) =>
    copy.kind === 'database' || (copy.kind === 'backup' && (copy.isOfStop || Boolean(reversals)))
  return sorted
    .flatMap((one, at) =>
      sorted
        .filter((other, its) => its > at || (other.manifest && revisionOf(other) === revisionOf(one)))
        .map((other): Pair => [one, other]),
    )
    .filter(([one, other]) => {
      // The diagnosis has compared the served data with the backups.
      if (one.copy.kind === 'backup') return false
      if (one.copy.standing === 'served') return isMixed
      if (compareByLog(one, other) === undefined)
        return (
          isInDoubt ||
          isLoose(one) ||
          isLoose(other) ||
          (other.manifest !== undefined && (isIdle(one) || isLevel(one, other)))
        )
      return ofMembers && isStopped(one) && isStopped(other) && compareByLog(one, other) === 'contains'
    })
    .toSorted(([, a], [, b]) => Number(!a.manifest) - Number(!b.manifest))
    .slice(0, mostPairs)
}

/** Compares copies by the hashes of their keys. That is impossible across a compaction, or with etcdutl before 3.6. */
export async function hashCopies(
  { context, cluster }: ClusterScope,
  hosts: readonly ObservedHost[],
  all: readonly Examined[],
  wanted: Wanted,
): Promise<readonly HashEvidence[]> {
  const read = new Map<string, Promise<MemberHash>>()
  const hashData = async (copy: DirectoryCopy, revision: number): Promise<MemberHash> => {
    const target = etcdHost({ cluster, host: copy.host }, context)
    const { status, version = '' } = hosts.find(({ host }) => host === copy.host) ?? {}
    const hash =
      copy.isRunning && status
        ? await endpointOn(target).hash(revision, { signal: context.signal, dbSizeBytes: status.dbSizeBytes })
        : await hashDatabase({ host: target.remote, layout: target.layout, path: copy.path }, revision)
    return { ...hash, member: placeOf(copy), version: (copy.isRunning && status?.version) || version }
  }
  const hashAt = async ({ copy, manifest }: Examined, revision: number): Promise<MemberHash | undefined> => {
    if (copy.kind === 'backup') {
      if (!manifest?.kvHash) return undefined
      const { kvHash, compactRevision, version } = manifest
      return {
        hash: Number.parseInt(kvHash, 16),
        hashRevision: 0,
        compactRevision,
        version,
        member: 'backup',
      }
    }
    const key = `${placeOf(copy)} ${revision}`
    const hash = read.get(key) ?? hashData(copy, revision)
    read.set(key, hash)
    const found = await attempt(() => hash)
    return 'value' in found ? found.value : undefined
  }
  const compare = async ([one, other]: Pair): Promise<readonly HashEvidence[]> => {
    const revision = revisionOf(other)
    const [mine, theirs] = await Promise.all([hashAt(one, revision), hashAt(other, revision)])
    // A store hashes differently at its compaction revision. See `hashAt` in the client.
    if (!mine || !theirs || revision <= theirs.compactRevision) return []
    const { outcome } = judgeHashes(revision, [mine, theirs])
    if (outcome !== 'same' && outcome !== 'different') return []
    return [{ places: [placeOf(one.copy), placeOf(other.copy)], isSame: outcome === 'same' }]
  }
  return (await Promise.all(pairsToHash(all, wanted).map(compare))).flat()
}
