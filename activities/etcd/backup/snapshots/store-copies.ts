import { basename } from 'node:path/posix'
import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import { ActionError, attempt, isHostFailure, InputError } from '../../../common/failure.ts'
import { sha256Of } from '../../../common/sha256.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { durableFunctions, plainName } from '../../../host/files/shell-functions.ts'
import type { Transform } from './age.ts'
import { hostFiles, pathIn } from './files.ts'
import type { BackupManifest } from './manifest.ts'
import { directFromBytes, sendBetweenHosts } from './send-direct.ts'
import { sendFile, type Sending, type SentFile, uploadToBucket } from './send-file.ts'
import type { TakenSnapshot } from './snapshot.ts'
import { copyTimelines } from './repository.ts'
import { type Backup, type Backups, findBackups } from './store.ts'
import { type BackupLocation, ownDirectory } from './destinations.ts'
import { Lineage, type TimelineRecord } from './timeline.ts'
import { type ExportMarker, timelineOfExport } from './exported.ts'

export interface CopyTarget extends BackupLocation {
  /** Throws `ActionError` if the copy must not be written for lack of space. */
  readonly requireRoom?: () => Promise<void>
  /** True for a host of the cluster. Other hosts are never given a key with which a member's host could log in. */
  readonly allowsDirect?: boolean
}

export interface Storing {
  /** The host that has the snapshot. */
  readonly from: string
  readonly taken: TakenSnapshot
  readonly encrypt: Transform | undefined
  /** The bandwidth limit per destination. */
  readonly bytesPerSecond: number
  /** The members' hosts. They also store the timelines, so that each host can later be matched to its cluster. */
  readonly memberHosts: readonly string[]
  /** Other directories with backups of the cluster, whose sequence numbers count too. */
  readonly others?: readonly BackupLocation[]
  /** Set if the data was restored from an export. */
  readonly exported?: ExportMarker
  readonly facts: Omit<BackupManifest, 'sequence' | 'file' | 'storedBytes' | 'storedSha256'>
}

/**
 * Stores a snapshot in all destinations concurrently, skipping copies from an earlier attempt. `missed` has a sentence
 * for each destination that did not receive a copy. Throws if all fail.
 */
export async function storeCopies(context: ActionContext, places: readonly CopyTarget[], storing: Storing) {
  const { taken, encrypt, facts } = storing
  const file = `${basename(taken.path)}${encrypt ? '.age' : ''}`
  const own = storing.memberHosts.map((host) => ({ host, directory: ownDirectory(context.host(host)) }))
  const listings = new Map<string, Promise<Backups>>()
  const list = (place: BackupLocation) => {
    const key = `${place.host}:${place.directory}`
    const listing = listings.get(key) ?? findBackups(context, facts.cluster, [place])
    listings.set(key, listing)
    return listing
  }
  const looks = await Promise.all([...places, ...own, ...(storing.others ?? [])].map(list))
  const known = looks.flatMap(({ backups }) => backups)
  const found = { timelines: looks.flatMap(({ timelines }) => timelines) }
  const records = found.timelines.map(({ timeline }) => timeline)
  const began = { clusterId: facts.clusterId, beganMs: Date.parse(facts.takenAt) }
  const restored = storing.exported && timelineOfExport(storing.exported, records, began)
  const timelines = timelinesOf(records.concat(restored ?? []), facts)
  const silentHosts = new Set(looks.flatMap(({ silent }) => silent))
  const hosts = own.filter(({ host }) => !silentHosts.has(host))
  // Failing to write the timelines to a host is harmless, because the destinations have them too.
  await Promise.all(hosts.map((place) => attempt(() => copyTimelines(context, place, timelines, found))))
  const isThis = ({ manifest, present }: Backup) =>
    present && manifest.file === file && manifest.sha256 === taken.sha256
  const sequence = 1 + Math.max(0, ...known.map(({ manifest }) => manifest.sequence))
  const shared = known.find(isThis)?.manifest ?? { ...facts, sequence, file }
  const ends = await Promise.allSettled(
    places.map(async ({ requireRoom, allowsDirect = false, ...place }, at): Promise<Backup> => {
      const { backups = [], silent = [], unknown = [] } = looks[at] ?? {}
      // Trying an unreachable destination would only cost another timeout.
      if (silent.length > 0 && places.length > 1) throw new ActionError(unknown.join(' '))
      const [earlier, path] = [backups.find(isThis), pathIn(place.directory, file)]
      if (!earlier && !(place.host === storing.from && path === taken.path)) await requireRoom?.()
      // Write the timelines first, so that each destination on its own shows which cluster its backups belong to.
      await copyTimelines(context, place, timelines, found)
      if (earlier) return earlier
      const { sizeBytes, sha256 } = await storeFile(context, { ...place, path, allowsDirect }, storing)
      const manifest = { ...shared, storedBytes: sizeBytes, storedSha256: sha256 }
      const copy = { host: place.host, path, manifest, present: true }
      await storeManifest(context, copy)
      return copy
    }),
  )
  const [first, ...others] = ends.flatMap((end) => (end.status === 'fulfilled' ? [end.value] : []))
  const errors = ends.flatMap((end): unknown[] => (end.status === 'rejected' ? [end.reason] : []))
  const missed = errors.map((error) => {
    if (places.length > 1 && (isHostFailure(error) || error instanceof InputError)) return error.message
    throw error
  })
  if (first === undefined)
    throw new ActionError(`Could not store the backup in any destination. ${missed.join(' ')}`)
  return { copies: [first, ...others] as const, missed }
}

/** Returns the timeline records in a cluster's lineage, or creates the first record if there are none. */
function timelinesOf(records: readonly TimelineRecord[], facts: Storing['facts']): TimelineRecord[] {
  const { cluster, clusterId, takenAt, run } = facts
  const lineage = new Lineage(records, clusterId)
  const own = lineage.eras.flatMap(({ id }) => lineage.record(id) ?? [])
  if (own.length > 0) return own
  const first = { id: clusterId, origin: 'first', beganMs: Date.parse(takenAt) } as const
  return [{ quorate: 'timeline/1', cluster, clusterId, ...first, replaces: '', parent: '', revision: 0, run }]
}

export async function storeFile(
  context: ActionContext,
  { host, directory, path, allowsDirect }: CopyTarget & { readonly path: string },
  { from, taken, encrypt, facts, bytesPerSecond }: Storing,
): Promise<SentFile> {
  if (host === from && path === taken.path) return taken
  if (allowsDirect && !encrypt && taken.sizeBytes >= directFromBytes) {
    const source = { host: context.host(from), path: taken.path }
    const direct = { cluster: facts.cluster, from: source, file: taken, bytesPerSecond }
    if (await sendBetweenHosts(context, direct, { host: context.host(host), path })) return taken
  }
  const { signal } = context
  const sending: Sending = {
    from: { files: hostFiles(context.host(from), signal), path: taken.path },
    sha256: taken.sha256,
    bytesPerSecond,
    signal,
    ...(encrypt && { through: encrypt }),
    onProgress: (done) => context.progress({ text: 'storing', done, total: taken.sizeBytes, unit: 'bytes' }),
  }
  if (!isNoHost(host)) return sendFile(sending, { host: context.host(host), path })
  // Only one run at a time works on a cluster, so any other upload of this cluster's backups has been abandoned.
  const leftovers = pathIn(directory, `${plainName(facts.cluster)}-r0`)
  return uploadToBucket(sending, context.bucket(facts.cluster, host, signal), path, leftovers)
}

/** Without a manifest, a file does not count as a backup. */
export async function storeManifest(context: ActionContext, { host, path, manifest }: Backup): Promise<void> {
  const { signal } = context
  const stdin = `${JSON.stringify(manifest, undefined, 2)}\n`
  if (isNoHost(host))
    return context.bucket(manifest.cluster, host, signal).put(`${path}.json`, Buffer.from(stdin))
  const argv = ['sh', '-c', script, 'manifest', `${path}.json`]
  const key = jobKey(context, `manifest.${sha256Of(path).slice(0, 10)}`)
  await context.host(host).job(key, { argv, stdin }, { signal })
}

const script = `${durableFunctions}umask 077; write_whole "$1"`
