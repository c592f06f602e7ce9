import type { EtcdMember } from './answers.ts'

/** The cluster membership that etcd reports on one host. */
export interface ClusterClaim {
  readonly clusterId: string
  readonly memberId: string
  /** The member list, if etcd returned one. */
  readonly members?: readonly Pick<EtcdMember, 'id'>[] | undefined
  /** True if etcd served a linearizable read. */
  readonly reads: boolean
}

/**
 * Returns the reports from the hosts in the main cluster, or `undefined` if that cluster cannot be determined. The main
 * cluster is the one with quorum. If several clusters have quorum, or no cluster does, the main cluster is the one that
 * a majority of the `size` members belong to. A minority with quorum never wins against such a majority. The minority
 * may be an empty cluster running next to the real cluster, which merely has no leader.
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
  // Handle members that serve reads first, so that each remaining member can be matched to the cluster that lists it.
  for (const claim of claims.toSorted((one, other) => Number(other.reads) - Number(one.reads))) {
    const fitting = clusters.filter((cluster) => cluster.every((other) => !areApart(claim, other)))
    const cluster = fitting.find((each) => each.every((other) => lists(other, claim))) ?? fitting[0]
    if (cluster) cluster.push(claim)
    else clusters.push([claim])
  }
  return clusters
}

/**
 * `--force-new-cluster` keeps the cluster ID, so two quorums with the same ID are distinguished by their member lists.
 * A restore without cluster flags gives every host the same IDs, and a member list with only itself.
 */
function areApart(one: ClusterClaim, other: ClusterClaim): boolean {
  if (one.clusterId !== other.clusterId) return true
  const isAlone = one.members?.length === 1 || other.members?.length === 1
  if (isAlone && one.memberId === other.memberId) return true
  return one.reads && other.reads && (isAlone || !(lists(one, other) && lists(other, one)))
}

const lists = ({ members }: ClusterClaim, { memberId }: ClusterClaim): boolean =>
  members?.some(({ id }) => id === memberId) ?? true
