import { z } from 'zod'
import { attempt } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { BackupManifest } from './manifest.ts'
import type { Repository } from './repository.ts'
import { type Backup, findBackupDefect, knownDefect } from './store.ts'
import { type Lineage, ownerships } from './timeline.ts'
import { blankOf } from '../../../common/blank.ts'
import { leaseCensus } from '../../applications/leases/census.ts'

const text = z.string()

/** These fields have defaults because active runs may still hold results from earlier releases. */
export const lineageFields = {
  timeline: text.default('').describe('ID of the timeline that the backup belongs to'),
  ownership: z
    .enum(ownerships)
    .default('own')
    .describe(
      '"own": part of the history of the current data; "abandoned": rolled back by a restore; "other": from a different lineage; "unknown": no host shows which lineage belongs to the cluster',
    ),
}

/** The manifest fields that every backup action reports. */
export const backupFacts = {
  from: text.describe('Member that the snapshot was taken from'),
  clusterId: text.describe('ID of the cluster that was backed up, lower-case hex'),
  revision: z.int().describe('Revision of the snapshot'),
  keys: z.int().describe('Number of keys; -1 if they could not be counted, for example after a compaction'),
  hash: text.describe('Hash of the snapshot as etcdutl reports it, eight hex digits'),
  kvHash: text.describe(
    'Hash of the keys at the snapshot revision (eight hex digits). This is the hash that etcd.inspect compares. Empty if the revision had already been compacted',
  ),
  sizeBytes: z.int().describe('Size of the snapshot'),
  sha256: text.describe('SHA-256 of the snapshot before encryption'),
  takenAt: text.describe('The backup contains every write acknowledged before this time (UTC)'),
  encrypted: z.boolean().describe('Whether the file is encrypted'),
}

/** A backup as it appears in action outputs. */
export const backupView = z.strictObject({
  host: text.describe('Host that has the backup, or @NAME for a bucket'),
  path: text.describe('Path of the backup on that host'),
  state: z
    .enum(['sound', 'unread', 'broken'])
    .describe(
      '"sound": just read in full and verified against its manifest; "unread": has the expected size but was not read; "broken": not usable',
    ),
  why: text.describe('Why the backup is broken; "" otherwise'),
  ...backupFacts,
  ...lineageFields,
  version: text.describe('Version of etcd on the member that the snapshot was taken from'),
  storageVersion: text.describe('Storage version of the data; "" before etcd 3.6'),
  leased: leaseCensus.optional().describe('For a "sound" backup: the leased keys, if they were counted'),
})

export type BackupView = z.output<typeof backupView>

/** Temporal limits the size of a step's output. `quorate backups` lists all. */
const mostInOutput = 200

export const forOutput = (views: readonly BackupView[], newest: BackupView): BackupView[] =>
  views.filter((view, at) => at < mostInOutput || view === newest)

interface Verifying {
  /** A larger backup is not read. Unless it is known to be damaged, it is assumed to be valid, and its state is `unread`. */
  readonly mostBytes?: number
  /** Also read the other copies of each valid backup. */
  readonly everyCopy?: boolean
}

/**
 * Lists the backups of a cluster, newest first. Verifies the newest ones until `verify` valid backups are found. Damaged
 * ones among them are read again, in case they have been repaired.
 * Backups from the history of the cluster's current data are verified first and are preferred for `newest`.
 */
export async function describeBackups(
  context: ActionContext,
  found: Repository,
  verify: number,
  { mostBytes = Infinity, everyCopy = false }: Verifying = {},
) {
  const { backups, unknown, lineage } = found
  const checked = new Map<Backup, { readonly backup: Backup; readonly view: BackupView }>()
  const gone = new Map<string, string>()
  const sound: BackupView[] = []
  for (const backup of byPreference(found)) {
    const isCopy = everyCopy && sound.some(({ sha256 }) => sha256 === backup.manifest.sha256)
    const isWanted = (sound.length < verify || isCopy) && !gone.has(backup.host)
    const isRead = isWanted && backup.manifest.storedBytes <= mostBytes
    if (isRead) context.progress({ text: `backup ${checked.size + 1} of ${backups.length}` })
    const seen = isRead ? await attempt(() => findBackupDefect(context, backup)) : undefined
    // The host became unreachable after the listing. Skip the other backups on that host, because each read would cost
    // another timeout.
    if (seen && 'why' in seen)
      gone.set(backup.host, `Could not read the backups on ${backup.host}: ${seen.why}`)
    const why = seen && 'value' in seen ? seen.value : knownDefect(backup) || undefined
    const view = viewOf(backup, lineage, why)
    checked.set(backup, {
      view,
      backup: why === undefined ? backup : { ...backup, damage: why || undefined, isModified: false },
    })
    if (why === '' || (isWanted && !isRead && why === undefined)) sound.push(view)
  }
  const all = backups.flatMap((backup) => checked.get(backup) ?? [])
  const unreadHosts = [...new Set([...found.silent, ...gone.keys()])]
  const unread = [...unknown, ...gone.values()]
  return {
    /** The repository with the results of these checks. Its backups are in the same order as `backups`. */
    found: { ...found, backups: all.map(({ backup }) => backup), silent: unreadHosts, unknown: unread },
    backups: all.map(({ view }) => view),
    newest: sound[0] ?? noBackup,
    unknown: unread,
    /** The hosts and buckets whose backups could not be listed or read. */
    unreadHosts,
  }
}

/** Sorts by ownership, then by timeline, latest first. The order within a timeline is preserved. */
export function byPreference({ backups, lineage }: Repository): readonly Backup[] {
  return backups
    .map((backup) => ({
      backup,
      rank: ownerships.indexOf(lineage.ownershipOf(backup.manifest)),
      fromMs: lineage.eraOf(backup.manifest)?.fromMs ?? -1,
    }))
    .toSorted((a, b) => a.rank - b.rank || b.fromMs - a.fromMs)
    .map(({ backup }) => backup)
}

/** Returns the backup that a recovery would start from. */
export const newestUsable = (found: Repository): Backup | undefined =>
  byPreference(found).find((one) => knownDefect(one) === '' && !found.silent.includes(one.host))

/** Converts a backup for output. `why` is the result of `findBackupDefect`, or undefined if the backup was not read. */
export function viewOf(
  { host, path, manifest }: Backup,
  lineage: Lineage,
  why: string | undefined,
): BackupView {
  const state = why === undefined ? 'unread' : why === '' ? 'sound' : 'broken'
  const whose = { timeline: lineage.timelineOf(manifest), ownership: lineage.ownershipOf(manifest) }
  const { version, storageVersion } = manifest
  const leased = state === 'sound' && manifest.leased && { leased: manifest.leased }
  return {
    host,
    path,
    state,
    why: why ?? '',
    version,
    storageVersion,
    ...whose,
    ...leased,
    ...reportedFacts(manifest),
  }
}

/** Returns the values of `backupFacts`. */
export function reportedFacts(manifest: BackupManifest) {
  const { member: from, clusterId, revision, keys, hash, kvHash, sizeBytes, sha256, takenAt } = manifest
  const encrypted = manifest.recipients.length > 0
  return { from, clusterId, revision, keys, hash, kvHash, sizeBytes, sha256, takenAt, encrypted }
}

/** A placeholder for a missing backup, so that a runbook can still read its fields. */
export const noBackup = blankOf(backupView, {
  state: 'broken',
  why: 'no backup matches its manifest',
  keys: -1,
})
