import { hasFailed } from '../../access/managers/exit-cause.ts'
import type { NetworkPath, Obstacle, ObservedHost } from '../observe/observation.ts'

/**
 * Whether the etcd on a host can contribute to a quorum. `damaged`, `failed` and `empty` require positive evidence.
 * - `repair`: the host or the configuration prevents a start, and the data is not at fault.
 * - `failed`: etcd rejects this data, but it may still be usable as the source of a restore.
 * - `damaged`: the data cannot be opened.
 */
export type HostStanding =
  | 'runs'
  | 'startable'
  | 'repair'
  | 'failed'
  | 'damaged'
  | 'empty'
  | 'unknown'
  | 'unreachable'

/** Classifies a host. Every rule for a member that is down uses this classification. */
export function classifyHost(host: ObservedHost): HostStanding {
  const { data, lastStart, memberId } = host
  if (host.status) return 'runs'
  if (!host.reachable) return 'unreachable'
  // The data may be intact, just not where etcd looks for it.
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
  if (host.removed ?? host.duplicated) return 'failed'
  // These two errors only occur on a start without data, and the host now has member data.
  const isOver = (cause === 'alreadyBootstrapped' || cause === 'unmatchedMembership') && host.memberId !== ''
  return (remedy === 'replace' && !isOver) || (cause === 'panic' && repeated) ? 'failed' : undefined
}

/**
 * True if etcd found no log and exited. It creates a database before it looks for its cluster, so the one that is there
 * may be empty. Source: etcd, `bootstrap` in server/etcdserver/bootstrap.go.
 */
export const hasStartedEmpty = ({ lastStart, memberId }: ObservedHost): boolean =>
  lastStart.cause === 'alreadyBootstrapped' && memberId === ''

export const hasEnded = ({ service }: ObservedHost): boolean =>
  service === 'stopped' || service === 'restarting'

export const obstacleOf = ({ obstacles }: ObservedHost, kind: string): Obstacle | undefined =>
  obstacles.find((obstacle) => obstacle.kind === kind)

/** Returns the problems that must be fixed on a host before etcd can start there. */
export const blockers = ({ obstacles }: ObservedHost): readonly Obstacle[] =>
  obstacles.filter(({ breaks, kind }) => breaks && kind !== 'stale-data' && kind !== 'log-deleted')

/**
 * Returns true if the log shows a cause that would recur on the next start and cannot be detected by inspecting the
 * host. Causes that can be detected are reported as obstacles for as long as they persist.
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

/** The size of a WAL segment, which etcd preallocates in full. Source: etcd, `SegmentSizeBytes` in wal.go. */
export const segmentBytes = 64_000_000

/** Returns the free space needed to start. etcd may have released its preallocated WAL segment when it exited. */
export const leastBytes = ({ lastStart }: ObservedHost): number =>
  (lastStart.cause === 'noSpace' ? 2 : 1) * segmentBytes

/** Returns true if etcd cannot allocate another WAL segment. */
export const isFull = (host: ObservedHost): boolean =>
  [host.freeBytes, host.logFreeBytes].some((bytes) => bytes >= 0 && bytes < leastBytes(host))

/** Returns the cluster ID that the host's etcd reports, falling back to the one in its data; "" if unknown. */
export const clusterOn = ({ status, clusterId }: ObservedHost): string => status?.clusterId ?? clusterId

/** Returns the other hosts from which a host's peer port is open, and those from which it is closed. */
export function reachOf(ways: readonly NetworkPath[], host: string) {
  const inbound = ways.filter(({ from, to }) => to === host && from !== host)
  const sources = (state: string) => inbound.filter((way) => way.state === state).map(({ from }) => from)
  return { openFrom: sources('open'), closedFrom: sources('closed') }
}

export const isUnmounted = ({ unmounted }: ObservedHost): boolean => unmounted === true
