import { isLoopback } from '../../../../dsl/util/address.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { EtcdMember, Membership } from '../../access/client/answers.ts'
import { RefusedError } from '../../../common/failure.ts'
import { readEveryMembership, hostOfPeer, readQuorumMembership } from '../../access/client/membership.ts'
import { hostnameOf } from '../../config/formats/urls.ts'
import { clientUrl } from '../../../../dsl/etcd/layout.ts'

/** A current member and the addresses at which it can be reached. */
export interface ReachedMember {
  /** "" if the member was added but never started. */
  readonly name: string
  readonly isLearner: boolean
  /** Its host in the inventory, matched by peer URL. Undefined if there is no match. */
  readonly host?: string
  readonly address: string
  readonly clientPort: number
  readonly clientUrl: string
  /** The addresses in its peer URLs. */
  readonly peerAddresses: readonly string[]
}

/**
 * Returns the current members and their addresses, sorted by name. Queries every host of the cluster, because members
 * may have moved since the inventory was written. Throws `EtcdError` if there is no quorum, and `RefusedError` if the
 * responses come from a different cluster.
 */
export async function readMembers(
  cluster: Cluster,
  { cluster: etcdOf, signal }: Pick<ActionContext, 'cluster' | 'signal'>,
): Promise<readonly ReachedMember[]> {
  const etcd = etcdOf(cluster.name)
  const answers = await readEveryMembership(etcd, etcd.hosts, { signal })
  // If no host responded, query again. This call normally throws the cause, but succeeds if an election just finished.
  const known = answers.length > 0 ? answers : [await readQuorumMembership(etcd, etcd.hosts, { signal })]
  return ofThisCluster(cluster, known)
    .members.map((member) => reached(cluster, member))
    .toSorted((a, b) => (a.name < b.name ? -1 : a.name > b.name ? 1 : 0))
}

/** Returns the members that serve clients, which excludes learners and members that never started. */
export function serving(members: readonly ReachedMember[]): readonly ReachedMember[] {
  return members.filter(({ name, isLearner }) => name !== '' && !isLearner)
}

/** Returns the response from this cluster, ignoring those from other clusters (such as one running on a spare). */
export function ofThisCluster(cluster: Cluster, answers: readonly Membership[]): Membership {
  const own = answers.filter(({ members }) =>
    members.some((member) => hostOfPeer(cluster, member) !== undefined),
  )
  const ids = new Set(own.map(({ clusterId }) => clusterId))
  const [first] = own
  if (first !== undefined && ids.size === 1) return first
  const seen = answers.map(({ clusterId }) => clusterId).join(', ')
  throw new RefusedError(
    first === undefined
      ? `The hosts of ${cluster.name} belong to a different cluster (${seen}): none of its peer URLs is in the inventory. Correct the inventory.`
      : `The hosts of ${cluster.name} belong to several clusters (${[...ids].join(', ')}). Determine which one is intended and correct the inventory.`,
    { precondition: 'one-cluster' },
  )
}

/** Returns a member's addresses: those of its host in the inventory, falling back to the ones it advertises. */
export function reached(cluster: Cluster, member: EtcdMember): ReachedMember {
  const { name, isLearner, peerUrls } = member
  const host = hostOfPeer(cluster, member)
  const layout = cluster.etcd[host ?? '']
  const peerAddresses = [...new Set(peerUrls.map(hostnameOf))]
  const common = { name, isLearner, peerAddresses }
  if (host !== undefined && layout !== undefined) {
    const { address, clientPort } = layout
    return { ...common, host, address, clientPort, clientUrl: clientUrl(layout) }
  }
  const url = member.clientUrls.find((each) => !isLoopback(hostnameOf(each))) ?? member.clientUrls[0] ?? ''
  const clientPort = URL.canParse(url) ? Number(new URL(url).port) : 0
  return { ...common, address: hostnameOf(url), clientPort, clientUrl: url.replace(/\/$/, '') }
}
