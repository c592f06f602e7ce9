import { hasFailed } from '../managers/exit-cause.ts'
import type { Obstacle, ObservedHost } from '../observe/observation.ts'

/**
 * What the etcd on a host can contribute to a quorum. `damaged`, `failed` and `empty` need positive evidence.
 * - `repair`: the host or the settings prevent a start, and the data is not implicated.
 * - `failed`: etcd refuses this data, which may still serve as the source of a restore.
 * - `damaged`: the data cannot be opened.
 */
export type HostStanding =
  'runs' | 'startable' | 'repair' | 'failed' | 'damaged' | 'empty' | 'unknown' | 'unreachable'

/** Every rule about a member that is down begins with this. Pure. */
export function standingOf(host: ObservedHost): HostStanding {
  const { data, lastStart, memberId } = host
  if (host.status) return 'runs'
  if (!host.reachable) return 'unreachable'
  // The data may be sound, and only not where etcd looks for it.
  if (obstacleOf(host, 'other-data')?.breaks) return 'repair'
  const isUp = host.service === 'running' || (host.open === 'yes' && !hasFailed(lastStart))
  if (isUp && memberId !== '') return 'runs'
  const fault = dataFault(host)
  if (data === 'unknown' || (fault && !host.examined)) return 'unknown'
  if (fault) return fault
  if (isFull(host) || blockers(host).length > 0 || needsPerson(host)) return 'repair'
  return host.dataError === '' ? 'startable' : 'unknown'
}

function dataFault(host: ObservedHost): HostStanding | undefined {
  const { cause, remedy, repeated } = host.lastStart
  if (host.data === 'none') return 'empty'
  if (['damagedLog', 'damagedDatabase', 'missingSnapshot'].includes(cause)) return 'damaged'
  const isUnreadable = host.damage !== '' || (host.memberId === '' && host.walElsewhere === '')
  if (isUnreadable && blockers(host).length === 0) return 'damaged'
  // These two ended a start without data, and the host has the data of a member now.
  const isOver = (cause === 'alreadyBootstrapped' || cause === 'unmatchedMembership') && host.memberId !== ''
  return (remedy === 'replace' && !isOver) || (cause === 'panic' && repeated) ? 'failed' : undefined
}

export const hasEnded = ({ service }: ObservedHost): boolean =>
  service === 'stopped' || service === 'restarting'

export const obstacleOf = ({ obstacles }: ObservedHost, kind: string): Obstacle | undefined =>
  obstacles.find((obstacle) => obstacle.kind === kind)

/** Returns what has to be repaired on a host before etcd can start there. */
export const blockers = ({ obstacles }: ObservedHost): readonly Obstacle[] =>
  obstacles.filter(({ breaks, kind }) => breaks && kind !== 'stale-data' && kind !== 'log-deleted')

/**
 * Returns true if the log shows a cause that another start would meet again, and that the host itself cannot show. The
 * other causes are obstacles as long as they are there.
 */
function needsPerson({ lastStart, service }: ObservedHost): boolean {
  const { cause, remedy, repeated, line } = lastStart
  if (['addressInUse', 'addressMissing', 'readOnly', 'noSpace'].includes(cause)) return false
  if (cause === 'permissionDenied') return /\.(?:crt|key|pem|log)\b/.test(line)
  if (remedy === 'replace') return false
  return (
    remedy === 'repair' ||
    (hasFailed(lastStart) && repeated) ||
    (service === 'restarting' && remedy !== 'start')
  )
}

/** The size of a log segment, which etcd allocates at once. Source: etcd, `SegmentSizeBytes` in wal.go. */
export const segmentBytes = 64_000_000

/** An etcd that ends may give up the segment that it has allocated ahead, and needs that room again at its start. */
export const leastBytes = ({ lastStart }: ObservedHost): number =>
  (lastStart.cause === 'noSpace' ? 2 : 1) * segmentBytes

/** Returns true if etcd cannot allocate another segment of its log. */
export const isFull = (host: ObservedHost): boolean =>
  [host.freeBytes, host.logFreeBytes].some((bytes) => bytes >= 0 && bytes < leastBytes(host))

/** Returns the cluster ID of the etcd that answers on a host, else that of its data; "" if unknown. */
export const clusterOn = ({ status, clusterId }: ObservedHost): string => status?.clusterId ?? clusterId
