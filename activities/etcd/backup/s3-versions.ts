import type { ObjectVersion } from './s3-list.ts'

/** Quorate never writes other content under these names, so a later version is somebody else's. */
const writtenOnce =
  /-r\d{12}-[\da-f]{10}\.db(\.age)?\.json$|\.timeline$|-[\da-f]{16}\.(zip|json\.gz(\.age)?)$/

const snapshotName = /-r\d{12}-[\da-f]{10}\.db(\.age)?(\.json)?$/

/** True for a snapshot of Quorate, and for its manifest. */
export const isOwnBackup = (key: string): boolean => snapshotName.test(key)

/**
 * Returns the version of an object that counts. Object lock protects a version, but anybody who may write can put another
 * or a delete marker before it. Source: Amazon S3 User Guide, "Object Lock considerations".
 *
 * A retry may upload a snapshot again, until its manifest exists. `manifests` are the versions of that. Pure.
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
  // These times have whole seconds.
  return stored.findLast(({ modifiedMs }) => modifiedMs === described?.modifiedMs) ?? newest
}
