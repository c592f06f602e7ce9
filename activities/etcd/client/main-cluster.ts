import type { EtcdMember } from './answers.ts'

/** What the etcd on one host says about the cluster that it belongs to. */
export interface ClusterClaim {
  readonly clusterId: string
  readonly memberId: string
  /** Its membership, if it returned one. */
  readonly members?: readonly Pick<EtcdMember, 'id'>[] | undefined
  /** It read through a quorum. */
  readonly reads: boolean
}

/**
 * Returns the claims of the one cluster that the hosts stand for, or `undefined` if that is unknown. It is the cluster
 * that holds a quorum. If several do or none does, it is the one that a majority of the `size` members belong to. A
 * minority never wins against such a majority, because it may be an empty cluster beside one that only lacks a leader.
 * Pure.
 */
export function mainCluster<Each extends ClusterClaim>(
  claims: readonly Each[],
  size: number,
): readonly Each[] | undefined {
  const clusters = byCluster(claims)
  if (clusters.length < 2) return claims
  const serving = clusters.filter((cluster) => cluster.some(({ reads }) => reads))
  const majority = clusters.find(({ length }) => length > size / 2)
  if (majority) return serving.length === 0 || serving.includes(majority) ? majority : undefined
  return serving.length === 1 ? serving[0] : undefined
}

function byCluster<Each extends ClusterClaim>(claims: readonly Each[]): readonly (readonly Each[])[] {
  const clusters: Each[][] = []
  // Those that read come first, so that the others find the cluster that lists them.
  for (const claim of claims.toSorted((one, other) => Number(other.reads) - Number(one.reads))) {
    const fitting = clusters.filter((cluster) => cluster.every((other) => !areApart(claim, other)))
    const cluster = fitting.find((each) => each.every((other) => lists(other, claim))) ?? fitting[0]
    if (cluster) cluster.push(claim)
    else clusters.push([claim])
  }
  return clusters
}

/** `--force-new-cluster` keeps the cluster ID, so two quorums with one ID are told apart by their memberships. */
const areApart = (one: ClusterClaim, other: ClusterClaim): boolean =>
  one.clusterId !== other.clusterId || (one.reads && other.reads && !(lists(one, other) && lists(other, one)))

const lists = ({ members }: ClusterClaim, { memberId }: ClusterClaim): boolean =>
  members?.some(({ id }) => id === memberId) ?? true
