import { bytesText } from '../../../dsl/util/duration.ts'
import { percent } from './fragmentation.ts'

/** A member's database and its free space. */
export interface Room {
  readonly member: string
  readonly host: string
  readonly sizeBytes: number
  readonly inUseBytes: number
  /** 0 if unknown. */
  readonly quotaBytes: number
  /** Free space on its disk; missing if unknown. */
  readonly freeBytes?: number
}

export interface QuotaAdvice {
  readonly text: string
  /** The quota that every member should have; missing if a person has to choose it. */
  readonly quotaBytes?: number
}

/** Returns advice on quotas. Pure. Source: etcd, "System limits" and "Space quota". */
export function quotaAdvice(rooms: readonly Room[]): readonly QuotaAdvice[] {
  const known = rooms.filter(({ quotaBytes }) => quotaBytes > 0)
  return [different(known), tooSmall(known), ...known.map(diskFirst)].filter((advice) => advice !== undefined)
}

function different(rooms: readonly Room[]): QuotaAdvice | undefined {
  const quotas = new Set(rooms.map(({ quotaBytes }) => quotaBytes))
  if (quotas.size < 2) return undefined
  const spelled = rooms.map(({ member, quotaBytes }) => `${member} ${bytesText(quotaBytes)}`).join(', ')
  return {
    text: `The quotas differ (${spelled}), and the cluster accepts no writes once any member reaches its quota. Set the same quota-backend-bytes on every member with etcd-reconfigure.`,
    quotaBytes: Math.max(...quotas),
  }
}

function tooSmall(rooms: readonly Room[]): QuotaAdvice | undefined {
  const [fullest] = rooms.toSorted((a, b) => b.inUseBytes / b.quotaBytes - a.inUseBytes / a.quotaBytes)
  if (!fullest || fullest.inUseBytes < muchOfQuota * fullest.quotaBytes) return undefined
  const { member, inUseBytes, quotaBytes } = fullest
  const taken = `${member} needs ${percent(inUseBytes, quotaBytes)} of its quota of ${bytesText(quotaBytes)} for data in use, which a defragmentation cannot free`
  if (quotaBytes >= largestBytes)
    return {
      text: `${taken}. etcd is not made for more than 8 GiB: find out which client writes so much, delete keys, or move data to another cluster.`,
    }
  const next = Math.min(largestBytes, 2 * quotaBytes)
  return {
    text: `${taken}: compact more, delete keys, or raise quota-backend-bytes to ${bytesText(next)} with etcd-reconfigure.`,
    quotaBytes: next,
  }
}

function diskFirst({ member, host, sizeBytes, quotaBytes, freeBytes }: Room): QuotaAdvice | undefined {
  const growth = quotaBytes - sizeBytes
  if (freeBytes === undefined || freeBytes >= growth) return undefined
  return {
    text: `${host} has ${bytesText(freeBytes)} free, and the database of ${member} may grow by ${bytesText(growth)} before it reaches its quota: the disk would be full first, and etcd would die. Make room, or lower quota-backend-bytes with etcd-reconfigure.`,
  }
}

const muchOfQuota = 0.7
const largestBytes = 8 * 2 ** 30
