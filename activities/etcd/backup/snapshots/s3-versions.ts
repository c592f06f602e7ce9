import type { ObjectVersion } from './s3-list.ts'

/** Quorate never changes the content stored under these names, so a later version must have come from someone else. */
const writtenOnce =
  /-r\d{12}-[\da-f]{10}\.db(\.age)?\.json$|\.timeline$|-[\da-f]{16}\.(zip|json\.gz(\.age)?)$/

const snapshotName = /-r\d{12}-[\da-f]{10}\.db(\.age)?(\.json)?$/

/** Returns true for a Quorate snapshot or its manifest. */
export const isOwnBackup = (key: string): boolean => snapshotName.test(key)

/**
 * Returns the authoritative version of an object. Object lock protects a version, but anyone with write access can hide
 * that version behind a newer version or a delete marker. Source: Amazon S3 User Guide, "Object Lock considerations".
 *
 * A retry may upload a snapshot again until its manifest has been written. `manifests` lists the manifest's versions.
 */
export function originalOf(
  versions: readonly ObjectVersion[],
  manifests: readonly ObjectVersion[] = [],
): ObjectVersion | undefined {
  const stored = versions.filter(({ isMarker }) => !isMarker)
  const [newest] = stored
  if (newest === undefined || writtenOnce.test(newest.key)) return stored.at(-1)
  const manifest = isOwnBackup(newest.key) ? originalOf(manifests) : undefined
  const described = manifest && stored.find(({ modifiedMs }) => modifiedMs <= manifest.modifiedMs)
  // These timestamps have one-second resolution.
  return stored.findLast(({ modifiedMs }) => modifiedMs === described?.modifiedMs) ?? newest
}
