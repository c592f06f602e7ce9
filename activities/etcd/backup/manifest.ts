import { z } from 'zod'

/** Describes a backup in `FILE.json` beside it. It is written last: a file without a manifest is not a backup. */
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
  /** Number of keys at that revision; -1 if they could not be counted. */
  keys: z.int(),
  /** Hash of the whole database from `etcdutl snapshot status`, eight hex digits. */
  hash: z.string(),
  /** Hash of the keys at that revision, eight hex digits; "" if unknown. Comparable only at the same `compactRevision`. */
  kvHash: z.string(),
  compactRevision: z.int(),
  /** Size of the snapshot before encryption. */
  sizeBytes: z.int(),
  /** SHA-256 of the snapshot before encryption. */
  sha256: z.string(),
  /** The snapshot has every write that was acknowledged before this time, in UTC by the worker's clock. */
  takenAt: z.string(),
  /** It has no write from after this time. */
  endedAt: z.string().optional(),
  /** Version 0.2.0 has the time of `takenAt` here, and that of `endedAt` there. */
  begunAt: z.string().optional(),
  run: z.string(),
  /** One more than the highest `sequence` in the store. Orders backups whose revisions cannot be compared. */
  sequence: z.int(),
  /** Name of the backup file beside this manifest. */
  file: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]*$/),
  /** Size of that file, encrypted or not. */
  storedBytes: z.int(),
  /** SHA-256 of that file, encrypted or not. */
  storedSha256: z.string(),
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
 * Sorts backups, newest first. Within one cluster ID, the higher revision is newer. Between cluster IDs, the one with the
 * latest backup is newer: a restored cluster has a new ID, and its revisions may be lower.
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
