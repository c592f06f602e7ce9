import { bytesText } from '../../../../dsl/util/duration.ts'
import {
  type DatabaseSize,
  defaultDisarmShare,
  isNearQuota,
  reclaimableBytes,
} from '../../quorum/status/fragmentation.ts'
import { type RuleFinding, found, upkeep } from '../../findings/explain.ts'
import { afterRepair, run } from '../../findings/remedies.ts'
import type { Observation } from '../observe/observation.ts'

/** Checks for full or fragmented databases and for quota problems. */
export function judgeSpace(seen: Observation): readonly RuleFinding[] {
  const rooms = seen.databases.map((database) => {
    const { host = '', freeBytes = -1 } = seen.hosts.find(({ member }) => member === database.member) ?? {}
    return { ...database, host, ...(freeBytes >= 0 && { freeBytes }) }
  })
  return [...judgeUse(seen), ...judgeQuotas(rooms)]
}

/** A quota is too small if this share of it is in use. */
const tightShare = 0.7

/** Checks space usage. The remedy must not leave a database so full that its quota appears too small. */
function judgeUse({ cluster, etcd, databases, isCompacted }: Observation): readonly RuleFinding[] {
  const inUse = databases.filter(({ inUseBytes, quotaBytes }) =>
    isNearQuota({ sizeBytes: inUseBytes, quotaBytes }),
  )
  // By default, maintenance retains 10,000 revisions. That may free too little, and frees nothing if there are fewer.
  const share = etcd.revision > 10_000 ? tightShare : 0.5
  const staysTight = databases.some((one) => one.quotaBytes > 0 && one.inUseBytes >= share * one.quotaBytes)
  const keep = staysTight ? { keep: '0' } : {}
  const alarms = etcd.alarms.filter((_, at) => etcd.raised[at]?.kind === 'NOSPACE')
  if (alarms.length > 0) {
    // Old revisions need not be given up if the data fits the quota that other members have.
    const quotaBytes = Math.max(...databases.map((one) => one.quotaBytes))
    if (inUse.length > 0 && databases.every(({ inUseBytes }) => inUseBytes < share * quotaBytes)) {
      const evidence = {
        cluster,
        alarms,
        compacted: false,
        smaller: inUse.map(({ member }) => member),
        quotaBytes,
      }
      return [found('database-full', evidence, afterRepair(run('etcd-maintenance')))]
    }
    const compacted =
      isCompacted && inUse.some(({ inUseBytes, quotaBytes }) => inUseBytes > defaultDisarmShare * quotaBytes)
    const remedy = run('etcd-maintenance', keep)
    return [found('database-full', { cluster, alarms, compacted }, compacted ? afterRepair(remedy) : remedy)]
  }
  const near = databases.find(isNearQuota)
  if (near && !(isCompacted && inUse.length > 0)) {
    const use = { member: near.member, bytes: near.sizeBytes, quotaBytes: near.quotaBytes }
    return [upkeep(found('database-near-quota', use, run('etcd-maintenance', { ...keep, members: 'all' })))]
  }
  const unused = databases
    .filter(({ worth }) => worth)
    .map((each) => `${each.member}: ${bytesText(reclaimableBytes(each))} of ${bytesText(each.sizeBytes)}`)
  return unused.length === 0
    ? []
    : [upkeep(found('database-fragmented', { unused }, run('etcd-maintenance')))]
}

/** A member's database and its free space. */
export interface Room extends Omit<DatabaseSize, 'noSpace'> {
  readonly member: string
  readonly host: string
  /** Free space on the member's disk; missing if unknown. */
  readonly freeBytes?: number
}

const defaultBytes = 2 * 2 ** 30
const largestBytes = 8 * 2 ** 30

const setQuota = (bytes: number) => run('etcd-reconfigure', { settings: `quota-backend-bytes=${bytes}` })

/** Checks the configured quotas. Source: etcd, "System limits" and "Space quota". */
export function judgeQuotas(rooms: readonly Room[]): readonly RuleFinding[] {
  const known = rooms.filter(({ quotaBytes }) => quotaBytes > 0)
  const sizes = new Set(known.map(({ quotaBytes }) => quotaBytes))
  const quotas = known.map(({ member, quotaBytes }) => `${member} ${bytesText(quotaBytes)}`)
  const tight = known
    .filter(({ inUseBytes, quotaBytes }) => inUseBytes >= tightShare * quotaBytes)
    .toSorted((a, b) => b.inUseBytes / b.quotaBytes - a.inUseBytes / a.quotaBytes)
  const unchecked = rooms.filter(
    ({ sizeBytes, quotaBytes }) => quotaBytes === 0 && isNearQuota({ sizeBytes, quotaBytes: defaultBytes }),
  )
  return [
    ...unchecked.slice(0, 1).map(({ member, sizeBytes }) => found('quota-unknown', { member, sizeBytes })),
    ...(sizes.size > 1 ? [found('quotas-differ', { quotas }, setQuota(Math.max(...sizes)))] : []),
    ...tight.slice(0, 1).map(({ member, inUseBytes: bytes, quotaBytes }) => {
      const advised = quotaBytes < largestBytes ? [Math.min(largestBytes, 2 * quotaBytes)] : []
      const evidence = { member, bytes, quotaBytes, advisedBytes: advised[0] }
      return found('quota-too-small', evidence, ...advised.map(setQuota))
    }),
    ...known.flatMap(({ member, host, sizeBytes, quotaBytes, freeBytes = Infinity }) => {
      const growthBytes = quotaBytes - sizeBytes
      return freeBytes < growthBytes
        ? found('quota-exceeds-disk', { host, member, freeBytes, growthBytes })
        : []
    }),
  ].map((one) => upkeep(one))
}
