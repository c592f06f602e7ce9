import { attempt } from '../../../common/failure.ts'
import { madeByFile } from '../../access/host/made-by-run.ts'
import { filesAt } from '../snapshots/files.ts'
import type { BackupManifest } from '../snapshots/manifest.ts'
import { hex32 } from '../../access/database/snapshot-script.ts'
import type { Backup, Backups } from '../snapshots/store.ts'
import type { BackupLocation } from '../snapshots/destinations.ts'
import { begunMs, chainDestinations, listChains, mayContinue } from '../continuous/chain.ts'
import { latest, listAfter } from '../continuous/point.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { isCompactedTo } from '../../access/client/hash-at.ts'
import { succeeds } from '../../access/host/ask.ts'
import type { ClusterScope, EtcdHost } from '../../access/host/etcd-host.ts'
import { copyOf, type PlacedCopy } from './copy.ts'
import { type ExpectedBackup, expectedBackups } from './expected.ts'
import { exceeds, hasOwnWrites, type HistoryPoint, positionInHistory } from './place.ts'
import { endpointOn, readServed } from './served.ts'

/**
 * Finds the backups with writes that a serving member has lost, highest revision first. Of the backups that `mayHash`
 * accepts, it compares the hashes of at most two, because each hash reads the member's whole store.
 */
export async function findLostBackups(
  serving: EtcdHost,
  found: Backups,
  mayHash: (backup: Backup) => boolean = () => false,
) {
  const before = await readServed(serving)
  const hasOthers = found.backups.some(({ manifest }) => manifest.clusterId !== before.clusterId)
  const isRestored = hasOthers && !serving.cluster.managed && (await isRestoredByRun(serving))
  const { formerIds = [] } = serving.cluster
  const expected = expectedBackups(found, before, (id) => !isRestored && !formerIds.includes(id))
  const places = serving.cluster.backup?.continuous ? chainDestinations(serving.cluster) : []
  const chains = await Promise.all(
    places
      .filter(({ host }) => !found.silent.includes(host))
      .map((place) => attempt(() => readChainEnds(serving, place, expected))),
  )
  const served = await readServed(serving)
  const snapshots = await withHashes(serving, served, expected, mayHash)
  const ends = chains.flatMap((one) => ('value' in one ? one.value : []))
  return {
    served,
    lost: lostAmong([...ends, ...snapshots], served),
    unknown: chains.flatMap((one) => ('why' in one ? one.why : [])),
  }
}

/** Returns the backups that the served data does not continue, highest revision first. */
export function lostAmong(expected: readonly ExpectedBackup[], served: HistoryPoint): readonly PlacedCopy[] {
  // Data that contains a backup also contains the history of that backup.
  const proven = expected.filter(({ hash }) => hash === 'same')
  const isProven = (one: ExpectedBackup) =>
    proven.some(({ clusterId, at }) => clusterId === one.clusterId && at >= one.at && !one.wasUndone) &&
    one.hash !== 'different'
  return expected
    .map((one) => ({ one, place: positionInHistory(one, served) }))
    .filter(({ one, place }) => hasOwnWrites({ place }) && (place === 'ahead' || !isProven(one)))
    .map(({ one, place }) => {
      const { host, path } = one.backup
      const overtaken = !exceeds(one.revision, served.revision)
      const superseded = proven.some(
        ({ wasUndone, at, revision }) => wasUndone && at < one.at && exceeds(revision, one.revision),
      )
      const isUnproven = overtaken && one.hash === undefined && !exceeds(one.term, served.term)
      return copyOf(one, {
        kind: 'backup',
        host,
        path,
        at: one.at,
        place,
        lost: true,
        overtaken,
        superseded,
        isUnproven,
      })
    })
    .toSorted((a, b) => b.revision - a.revision)
}

/** A run that was interrupted, or a custom runbook, may have restored the data without recording a timeline. */
export async function isRestoredByRun({ remote, layout }: EtcdHost): Promise<boolean> {
  const marked = await attempt(() => succeeds(remote, 'test', '-f', `${layout.dataDir}/${madeByFile}`))
  return 'value' in marked && marked.value
}

const mostChains = 5

/** Returns how far the latest chains of the continuous backup reach beyond their newest snapshots. */
async function readChainEnds(
  { context, cluster }: ClusterScope,
  place: BackupLocation,
  expected: readonly ExpectedBackup[],
): Promise<readonly ExpectedBackup[]> {
  const chains = await listChains(filesAt(context, cluster.name, place.host), place, cluster.name)
  const ends: ExpectedBackup[] = []
  for (const chain of chains.slice(-mostChains)) {
    const next = chains.find((one) => one.clusterId === chain.clusterId && one.startMs > chain.startMs)
    const base = expected.find(
      ({ backup: { manifest } }) =>
        mayContinue(chain, manifest) && !exceeds(begunMs(manifest), next?.startMs),
    )
    const end = base && (await listAfter(context, cluster, place, base.backup.manifest, latest))?.byNames
    if (!base || !end || !exceeds(end.revision, base.revision)) continue
    const wasUndone = exceeds(next?.startMs, end.wholeMs) && exceeds(end.revision, next?.from)
    ends.push({ ...base, revision: end.revision, at: new Date(end.wholeMs).toISOString(), wasUndone })
  }
  return ends
}

/** Compares the hashes of the newest and the oldest backup that can still be compared. */
async function withHashes(
  serving: EtcdHost,
  served: EndpointStatus,
  expected: readonly ExpectedBackup[],
  mayHash: (backup: Backup) => boolean,
): Promise<readonly ExpectedBackup[]> {
  const manifests = expected.flatMap(({ backup }) => (mayHash(backup) ? backup.manifest : []))
  // Versions may hash differently, and so does a member at its compaction revision. See `judgeHashes` and `hashAt`.
  const able = manifests.filter(
    ({ kvHash, version, revision, compactRevision }) =>
      kvHash !== '' &&
      version === served.version &&
      revision > compactRevision &&
      revision <= served.revision,
  )
  const foreign = able.find(({ clusterId }) => clusterId !== served.clusterId)
  const hashes = new Map<string, ExpectedBackup['hash']>()
  for (const manifest of [able[0], foreign ?? able.at(-1)])
    if (manifest && !hashes.has(manifest.sha256))
      hashes.set(manifest.sha256, await compareHash(serving, served, manifest))
  return expected.map((one) => ({ ...one, hash: hashes.get(one.backup.manifest.sha256) }))
}

async function compareHash(
  serving: EtcdHost,
  { dbSizeBytes }: EndpointStatus,
  { revision, compactRevision, kvHash }: BackupManifest,
): Promise<ExpectedBackup['hash']> {
  const [endpoint, options] = [endpointOn(serving), { signal: serving.context.signal, dbSizeBytes }]
  if (await isCompactedTo(endpoint, Math.max(1, compactRevision) + 1, options)) return undefined
  const now = await ifAnswered(endpoint.hash(revision, options))
  if (now?.compactRevision !== compactRevision) return undefined
  return hex32(now.hash) === kvHash ? 'same' : 'different'
}
