import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { EndpointStatus, Membership } from './answers.ts'
import type { CallOptions } from './channel.ts'
import type { EtcdCluster, EtcdEndpoint } from './cluster.ts'
import { EtcdError, ifAnswered } from './errors.ts'
import { withKnownNames } from './member-names.ts'

/** The answers of one member, asked on the host where it is expected. Missing answers are left out. */
export interface SeatFacts {
  readonly member: string
  readonly host: string
  readonly url: string
  readonly status?: EndpointStatus
  readonly membership?: Membership
  /** True if `membership` was read through the quorum. */
  readonly linearizable: boolean
  /** The cluster version that this member reports. */
  readonly clusterVersion?: string
  /** True if a read through the quorum succeeded. */
  readonly reads: boolean
  /** The error of the first call that failed. */
  readonly failure?: EtcdError
  /** How long the status took, with the connection and a retry. Missing without a status. */
  readonly answerMs?: number
  /** True if the first try for the status timed out. */
  readonly retried?: boolean
}

/** The hosts of members by member name. Overrides the inventory. */
export type Seating = Readonly<Record<string, string>>

export interface SweepOptions extends CallOptions {
  /** Waits for every read through the quorum, also where it cannot succeed. */
  readonly patient?: boolean
}

/**
 * Asks all members of a cluster in parallel. Returns the errors of members instead of throwing them. etcd holds a read
 * through the quorum until its deadline. It is not waited for on a member without a leader, once the hosts of most members
 * have said that nothing listens there.
 */
export async function sweep(
  cluster: Cluster,
  etcd: EtcdCluster,
  at: Seating = {},
  options: SweepOptions = {},
): Promise<readonly SeatFacts[]> {
  let seats = await sweepOnce(cluster, etcd, at, options)
  // The others have answered seconds before a member that had paused.
  const late = seats.filter(({ retried, status }) => retried && status)
  if (late.length > 0 || seats.some(isOutdated)) seats = await sweepOnce(cluster, etcd, at, options)
  // A leader that had paused learns of its successor only after its first answers.
  if (late.length > 0 && seats.some(isOutdated)) seats = await sweepOnce(cluster, etcd, at, options)
  return seats.map((seat) => {
    const { answerMs } = late.find(({ member }) => member === seat.member) ?? {}
    return answerMs !== undefined && seat.status ? Object.assign(seat, { answerMs, retried: true }) : seat
  })
}

/**
 * Returns true if a status is from before an election. A new leader ends the reads that wait (etcd,
 * server/etcdserver/v3_server.go, requestCurrentIndex).
 */
const isOutdated = ({ status, failure }: SeatFacts): boolean =>
  failure?.code === 'leaderChanged' || (failure?.code === 'noLeader' && status?.leader !== '0')

function sweepOnce(
  cluster: Cluster,
  etcd: EtcdCluster,
  at: Seating,
  { patient = false, ...options }: SweepOptions,
): Promise<readonly SeatFacts[]> {
  const seats = Object.entries(seatsOf(cluster, at)).map(([member, host]) => {
    const endpoint = etcd.endpoint(host)
    const startMs = performance.now()
    const timing: AskedSeat['timing'] = { retried: false }
    const status = endpoint.status({ ...options, onRetry: () => (timing.retried = true) }).then((answer) => {
      timing.answerMs = Math.round(performance.now() - startMs)
      return answer
    })
    return { member, endpoint, status, timing }
  })
  const mostAreDown = new Promise<void>((resolve) => {
    let down = 0
    for (const { status } of patient ? [] : seats)
      status.catch((error: unknown) => {
        if (error instanceof EtcdError && error.silence === 'refused' && 2 * ++down > seats.length) resolve()
      })
  })
  return Promise.all(
    seats.map(async (seat) => {
      const [facts, version] = await Promise.all([
        askSeat(seat, mostAreDown, options),
        seat.endpoint.clusterVersion(options),
      ])
      return { ...facts, ...(version !== undefined && { clusterVersion: version }) }
    }),
  ).then(withKnownNames)
}

/** Reads the statuses again. Keeps the earlier status of a member that does not answer. */
export function sweepStatus(
  seats: readonly SeatFacts[],
  etcd: EtcdCluster,
  options: CallOptions = {},
): Promise<readonly SeatFacts[]> {
  return Promise.all(
    seats.map(async (seat) => {
      if (seat.status === undefined) return seat
      const status = await ifAnswered(etcd.endpoint(seat.host).status(options))
      return status ? { ...seat, status } : seat
    }),
  )
}

/** Returns the largest lag: the entries that a member has not applied yet, of those that any member has committed. */
export function widestLag(seats: readonly SeatFacts[]): number {
  const statuses = seats.flatMap(({ status }) => (status ? [status] : []))
  const committed = Math.max(0, ...statuses.map(({ raftIndex }) => raftIndex))
  return Math.max(0, ...statuses.map(({ appliedIndex }) => committed - appliedIndex))
}

/** Returns the host of each member: the one in `at`, or else the one in the inventory. */
export function seatsOf(cluster: Cluster, at: Seating): Seating {
  return Object.fromEntries(Object.entries({ ...cluster.members, ...at }).filter(([, host]) => host !== ''))
}

interface AskedSeat {
  readonly member: string
  readonly endpoint: EtcdEndpoint
  readonly status: Promise<EndpointStatus>
  /** Complete once `status` has settled. */
  readonly timing: { answerMs?: number; retried: boolean }
}

async function askSeat(
  seat: AskedSeat,
  mostAreDown: Promise<void>,
  options: CallOptions,
): Promise<SeatFacts> {
  const { member, endpoint } = seat
  const { host, url } = endpoint
  const inVain = new Promise<never>((_resolve, reject) => {
    const noLeader = () => new EtcdError({ call: 'Status', host, url, words: 'etcdserver: no leader' })
    Promise.all([seat.status, mostAreDown]).then(
      ([{ leader }]) => leader === '0' && reject(noLeader()),
      () => undefined,
    )
  })
  const [status, membership, read] = await Promise.allSettled([
    seat.status,
    membershipOf(seat, inVain, options),
    Promise.race([endpoint.readThroughQuorum(options), inVain]),
  ])
  const failure = [status, read, membership].map(etcdFailure).find((error) => error !== undefined)
  return {
    member,
    host,
    url,
    ...seat.timing,
    linearizable: membership.status === 'fulfilled' && membership.value.linearizable,
    reads: read.status === 'fulfilled',
    ...(status.status === 'fulfilled' && { status: status.value }),
    ...(membership.status === 'fulfilled' && { membership: membership.value.membership }),
    ...(failure && { failure }),
  }
}

/** Reads the membership through the quorum, or else the one that the member itself knows. */
async function membershipOf({ endpoint, status }: AskedSeat, inVain: Promise<never>, options: CallOptions) {
  try {
    return { linearizable: true, membership: await Promise.race([endpoint.members(true, options), inVain]) }
  } catch (error) {
    if (!(error instanceof EtcdError) || ['unreachable', 'leaderChanged'].includes(error.code)) throw error
    // A member that gives no status would only time out once more.
    await status
    return { linearizable: false, membership: await endpoint.members(false, options) }
  }
}

function etcdFailure(settled: PromiseSettledResult<unknown>): EtcdError | undefined {
  if (settled.status === 'fulfilled') return undefined
  if (settled.reason instanceof EtcdError) return settled.reason
  throw settled.reason
}
