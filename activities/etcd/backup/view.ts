import { z } from 'zod'
import { attempt } from '../../common/failure.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { BackupManifest } from './manifest.ts'
import type { Repository } from './repository.ts'
import { type Backup, whyNotSound } from './store.ts'
import { type Lineage, ownerships } from './timeline.ts'

const text = z.string()

/** The defaults are for the results of earlier versions, which open runs still have. */
export const lineageFields = {
  timeline: text.default('').describe('ID of its timeline'),
  ownership: z
    .enum(ownerships)
    .default('own')
    .describe(
      '"own": in the history of the present data; "abandoned": undone by a restore; "other": of another lineage; "unknown": no host tells which lineage is the cluster\'s',
    ),
}

/** A backup in the output of actions. */
export const backupView = z.strictObject({
  host: text.describe('Host that has the backup, or @NAME for a bucket'),
  path: text.describe('Path of the backup on that host'),
  state: z
    .enum(['sound', 'unread', 'broken'])
    .describe(
      '"sound": just read in full, and it matches its manifest; "unread": has the right size, not read; "broken": not usable',
    ),
  why: text.describe('Why the backup is broken; "" otherwise'),
  clusterId: text.describe('ID of the cluster that was backed up'),
  ...lineageFields,
  from: text.describe('Member that the snapshot was taken from'),
  version: text.describe('Version of etcd on that member'),
  storageVersion: text.describe('Storage version of the data; "" before etcd 3.6'),
  revision: z.int().describe('Revision of the snapshot'),
  keys: z.int().describe('Number of keys; -1 if unknown'),
  hash: text.describe('Hash of the snapshot, as etcdutl reports it'),
  kvHash: text.describe('Hash of the keys at that revision'),
  sizeBytes: z.int().describe('Size of the snapshot'),
  sha256: text.describe('SHA-256 of the snapshot before encryption'),
  takenAt: text.describe(
    "It has every write that was acknowledged before this time, in UTC by the worker's clock",
  ),
  encrypted: z.boolean().describe('The file is encrypted'),
})

export type BackupView = z.output<typeof backupView>

export interface DescribedBackups {
  /** Its backups are those of `backups`, in the same order. */
  readonly found: Repository
  readonly backups: BackupView[]
  readonly newest: BackupView
  readonly unknown: string[]
  /** The hosts and buckets whose backups could not be listed or read. */
  readonly unreadHosts: string[]
}

/**
 * Lists the backups of a cluster, newest first. Reads the newest ones in full until `verify` of them are sound. Those in the
 * history of the cluster's data come first for that, and for `newest`.
 */
export async function describeBackups(
  context: ActionContext,
  found: Repository,
  verify: number,
): Promise<DescribedBackups> {
  const { backups, unknown, lineage } = found
  const views = new Map<Backup, BackupView>()
  const gone = new Map<string, string>()
  const sound: BackupView[] = []
  for (const backup of byPreference(found)) {
    context.progress({ text: `backup ${views.size + 1} of ${backups.length}` })
    const read = (sound.length < verify && !gone.has(backup.host)) || !backup.present
    const seen = read ? await attempt(() => whyNotSound(context, backup)) : undefined
    // Its host has gone since it listed the backups. Each of its others would cost another timeout.
    if (seen && 'why' in seen) gone.set(backup.host, `The backups on ${backup.host} are unknown: ${seen.why}`)
    const why = seen && 'value' in seen ? seen.value : undefined
    const view = viewOf(backup, lineage, why)
    views.set(backup, view)
    if (why === '') sound.push(view)
  }
  return {
    found,
    backups: backups.flatMap((backup) => views.get(backup) ?? []),
    newest: sound[0] ?? noBackup,
    unknown: [...unknown, ...gone.values()],
    unreadHosts: [...new Set([...found.silent, ...gone.keys()])],
  }
}

/** Sorts by ownership, then the later timeline first. Within a timeline the order stays. Pure. */
export function byPreference({
  backups,
  lineage,
}: Pick<Repository, 'backups' | 'lineage'>): readonly Backup[] {
  const rankOf = ({ manifest }: Backup) => ownerships.indexOf(lineage.ownershipOf(manifest))
  const ageOf = ({ manifest }: Backup) => -(lineage.eraOf(manifest)?.fromMs ?? -1)
  return backups.toSorted((a, b) => rankOf(a) - rankOf(b) || ageOf(a) - ageOf(b))
}

/** `why` is the result of `whyNotSound`, and undefined if the backup was not read. */
export function viewOf(
  { host, path, manifest }: Backup,
  lineage: Lineage,
  why: string | undefined,
): BackupView {
  const state = why === undefined ? 'unread' : why === '' ? 'sound' : 'broken'
  const whose = { timeline: lineage.timelineOf(manifest), ownership: lineage.ownershipOf(manifest) }
  const { version, storageVersion } = manifest
  return { host, path, state, why: why ?? '', version, storageVersion, ...whose, ...reportedFacts(manifest) }
}

/** Returns the fields of a manifest that every action about a backup reports. */
export function reportedFacts(manifest: BackupManifest) {
  const { member: from, clusterId, revision, keys, hash, kvHash, sizeBytes, sha256, takenAt } = manifest
  const encrypted = manifest.recipients.length > 0
  return { from, clusterId, revision, keys, hash, kvHash, sizeBytes, sha256, takenAt, encrypted }
}

/** Stands for a missing backup, so that a runbook can read its fields. */
export const noBackup: BackupView = {
  host: '',
  path: '',
  state: 'broken',
  why: 'no backup matches its manifest',
  clusterId: '',
  timeline: '',
  ownership: 'own',
  from: '',
  version: '',
  storageVersion: '',
  revision: 0,
  keys: -1,
  hash: '',
  kvHash: '',
  sizeBytes: 0,
  sha256: '',
  takenAt: '',
  encrypted: false,
}
