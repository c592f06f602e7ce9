import { bytesText, percent } from '../../../dsl/util/duration.ts'

/** The size of a member's database. */
export interface DatabaseSize {
  readonly sizeBytes: number
  readonly inUseBytes: number
  /** The largest allowed size; 0 if unknown. */
  readonly quotaBytes: number
  /** True if the alarm NOSPACE is raised, so the cluster accepts no writes. */
  readonly noSpace: boolean
}

export interface DefragmentVerdict {
  readonly worth: boolean
  /** The reason, as a clause. */
  readonly why: string
}

/** The default for the space that a defragmentation must free. */
export const defaultWorthBytes = 100 * 2 ** 20

/**
 * Judges whether a defragmentation is worth the pause of its member. Pure. It must free `atLeastBytes` and a large part of
 * the file, or twice `atLeastBytes`. Near the quota a third is enough, and with NOSPACE 1 MiB. A full database is always
 * worth it, because etcd before 3.5 may report an outdated `inUseBytes`.
 */
export function worthDefragmenting(database: DatabaseSize, atLeastBytes: number): DefragmentVerdict {
  const { sizeBytes, quotaBytes, noSpace } = database
  const gain = reclaimableBytes(database)
  const share = sizeBytes === 0 ? 0 : gain / sizeBytes
  const freed = `${bytesText(gain)} of ${bytesText(sizeBytes)} would be freed`
  const near = isNearQuota(database)
  if (noSpace && (near || quotaBytes === 0 || gain >= mebibyte))
    return { worth: true, why: `the database is full (${freed}, or more)` }
  if (near && gain >= atLeastBytes / 3)
    return { worth: true, why: `${freed}, and ${percent(sizeBytes, quotaBytes)} of its quota is used` }
  const worth = gain >= (share >= goodShare ? 1 : 2) * atLeastBytes
  return { worth, why: worth ? freed : `only ${freed}` }
}

export function reclaimableBytes({
  sizeBytes,
  inUseBytes,
}: Pick<DatabaseSize, 'sizeBytes' | 'inUseBytes'>): number {
  return Math.max(0, sizeBytes - inUseBytes)
}

/** Returns the time limit for a defragmentation. It is generous even for the slowest disks that can run etcd. */
export function longestMs(sizeBytes: number): number {
  return 30_000 + Math.ceil(sizeBytes / slowestBytesPerMs)
}

export const isNearQuota = ({
  sizeBytes,
  quotaBytes,
}: Pick<DatabaseSize, 'sizeBytes' | 'quotaBytes'>): boolean => quotaBytes > 0 && sizeBytes > 0.8 * quotaBytes

const goodShare = 0.45
const mebibyte = 2 ** 20
/** 5 MB a second. */
const slowestBytesPerMs = 5000
