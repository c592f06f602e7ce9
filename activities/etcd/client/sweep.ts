import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { EndpointStatus, Membership } from './answers.ts'
import type { CallOptions } from './channel.ts'
import type { EtcdCluster, EtcdEndpoint } from './cluster.ts'
import { EtcdError, ifAnswered } from './errors.ts'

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
}

/** The hosts of members by member name. Overrides the inventory. */
export type Seating = Readonly<Record<string, string>>

/** Asks all members of a cluster in parallel. Returns the errors of members instead of throwing them. */
export function sweep(
  cluster: Cluster,
  etcd: EtcdCluster,
  at: Seating = {},
  options: CallOptions = {},
): Promise<readonly SeatFacts[]> {
  const seats = Object.entries(seatsOf(cluster, at))
  return Promise.all(
    seats.map(async ([member, host]) => {
      const [facts, version] = await Promise.all([
        askSeat(member, etcd.endpoint(host), options),
        etcd.endpoint(host).clusterVersion(options),
      ])
      return { ...facts, ...(version !== undefined && { clusterVersion: version }) }
    }),
  )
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

async function askSeat(member: string, endpoint: EtcdEndpoint, options: CallOptions): Promise<SeatFacts> {
  const [status, membership, read] = await Promise.allSettled([
    endpoint.status(options),
    membershipOf(endpoint, options),
    endpoint.readThroughQuorum(options),
  ])
  const failure = [status, read, membership].map(etcdFailure).find((error) => error !== undefined)
  return {
    member,
    host: endpoint.host,
    url: endpoint.url,
    linearizable: membership.status === 'fulfilled' && membership.value.linearizable,
    reads: read.status === 'fulfilled',
    ...(status.status === 'fulfilled' && { status: status.value }),
    ...(membership.status === 'fulfilled' && { membership: membership.value.membership }),
    ...(failure && { failure }),
  }
}

/** Reads the membership through the quorum, or else the one that the member itself knows. */
async function membershipOf(endpoint: EtcdEndpoint, options: CallOptions) {
  try {
    return { linearizable: true, membership: await endpoint.members(true, options) }
  } catch (error) {
    if (!(error instanceof EtcdError) || error.code === 'unreachable') throw error
    return { linearizable: false, membership: await endpoint.members(false, options) }
  }
}

function etcdFailure(settled: PromiseSettledResult<unknown>): EtcdError | undefined {
  if (settled.status === 'fulfilled') return undefined
  if (settled.reason instanceof EtcdError) return settled.reason
  throw settled.reason
}
