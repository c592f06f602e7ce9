import { z } from 'zod'
import { authState } from '../../access/database/auth-state.ts'
import { savedSettings } from '../../config/files/saved-settings.ts'
import { leaseCensus } from '../../applications/leases/census.ts'

/**
 * The manifest, stored as `FILE.json` next to the backup. It is written last, so a file without a manifest is not a
 * backup.
 */
const stored = z.object({
  quorate: z.literal('backup/1'),
  cluster: z.string(),
  clusterId: z.string(),
  member: z.string(),
  memberId: z.string(),
  /** Version of etcd on that member. */
  version: z.string(),
  /** Storage version of the data, such as 3.6.0; "" before etcd 3.6. */
  storageVersion: z.string(),
  revision: z.int(),
  /** The member's Raft term; absent before version 0.4.0. */
  term: z.int().optional(),
  /** Number of keys at that revision; -1 if they could not be counted. */
  keys: z.int(),
  /** Hash of the whole database from `etcdutl snapshot status`, eight hex digits. */
  hash: z.string(),
  /**
   * Hash of the keys at the snapshot revision (eight hex digits). Empty if unknown. Two hashes are comparable only if
   * they have the same `compactRevision`.
   */
  kvHash: z.string(),
  compactRevision: z.int(),
  /** Size of the snapshot before encryption. */
  sizeBytes: z.int(),
  /** SHA-256 of the snapshot before encryption. */
  sha256: z.string(),
  /** The snapshot contains every write acknowledged before this time (UTC, by the worker's clock). */
  takenAt: z.string(),
  /** The snapshot contains no writes made after this time. */
  endedAt: z.string().optional(),
  /** Written only by version 0.2.0, whose `begunAt` and `takenAt` correspond to today's `takenAt` and `endedAt`. */
  begunAt: z.string().optional(),
  run: z.string(),
  /** One more than the highest `sequence` in the store. Orders backups whose revisions cannot be compared. */
  sequence: z.int(),
  /** Name of the backup file next to this manifest. */
  file: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/),
  /** Size of that file, encrypted or not. */
  storedBytes: z.int(),
  /** SHA-256 of that file, encrypted or not. */
  storedSha256: z.string(),
  /** The member's settings, without secrets; absent before version 0.4.0, or if they could not be read. */
  config: savedSettings.optional(),
  /** The USER:GROUP that etcd ran as; absent before version 0.5.0, or if it could not be read. */
  owner: z.string().optional(),
  /** The leased keys just after the snapshot; absent before version 0.4.0, or if they could not be read. */
  leased: leaseCensus.optional(),
  /** `leased`, if the backup is encrypted: its JSON, encrypted with age and encoded in base64. */
  sealedLeased: z.string().optional(),
  /** The authentication settings in the snapshot; absent before version 0.5.0, or if they could not be read. */
  auth: authState.optional(),
  /** `auth.users`, if the backup is encrypted, in the format of `sealedLeased`. */
  sealedUsers: z.string().optional(),
  /** Retention applies, even in a work directory. Absent before version 0.5.0. */
  prunable: z.literal(true).optional(),
  /** The server token of k3s or RKE2, encrypted with age and encoded in base64. */
  token: z.string().optional(),
  /** The age recipients that the file is encrypted to; empty if it is not encrypted. */
  recipients: z.array(z.string()),
})

export const manifest = stored.transform(({ begunAt, takenAt, endedAt = takenAt, ...others }) => ({
  ...others,
  takenAt: begunAt ?? takenAt,
  endedAt,
}))

export type BackupManifest = z.output<typeof manifest>

/**
 * Compares backups by when they were taken, latest first. The revision, the sequence number and the clock vote, because
 * each can be wrong: after a loss of writes, while a destination is unreachable, and when the clock jumps.
 */
export function byTakenLast(a: BackupManifest, b: BackupManifest): number {
  const byTime = Math.sign(Date.parse(b.takenAt) - Date.parse(a.takenAt))
  if (a.clusterId !== b.clusterId) return byTime
  return byTime + Math.sign(b.revision - a.revision) + (Math.sign(b.sequence - a.sequence) || 0) || byTime
}

/**
 * Sorts backups, newest first. Within a cluster ID, a higher revision is newer. Across cluster IDs, the ID with the
 * most recent backup comes first, because a restored cluster has a new ID and may have lower revisions.
 */
export function newestFirst<Kept extends { readonly manifest: BackupManifest }>(
  backups: readonly Kept[],
): readonly Kept[] {
  const latest = new Map<string, number>()
  for (const { manifest } of backups)
    latest.set(manifest.clusterId, Math.max(manifest.sequence, latest.get(manifest.clusterId) ?? 0))
  return backups.toSorted(({ manifest: a }, { manifest: b }) => {
    const byCluster = (latest.get(b.clusterId) ?? 0) - (latest.get(a.clusterId) ?? 0)
    if (byCluster !== 0) return byCluster
    return (
      b.revision - a.revision || b.sequence - a.sequence || Number(a.file < b.file) - Number(a.file > b.file)
    )
  })
}
