import { logOf } from '../../access/host/names.ts'
import type { EndpointStatus } from '../../access/client/answers.ts'
import { type ClusterScope, type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { readWalSegment, type WalSegment } from '../../access/host/wal-end.ts'
import type { Inspection } from '../../quorum/status/inspection.ts'
import { compareLogs } from './compare-logs.ts'

/** Returns the hosts of the healthy members, starting with the leader's. */
export const servingHosts = (
  { cluster, context }: ClusterScope,
  { members }: Inspection,
): readonly EtcdHost[] =>
  members
    .filter(({ healthy }) => healthy)
    .toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader))
    .map(({ host }) => etcdHost({ cluster, host }, context))

/** Returns the host that represents the served data: the leader if it is healthy, or else a healthy follower. */
export const servingHost = (scope: ClusterScope, seen: Inspection) => servingHosts(scope, seen)[0]

export const endpointOn = ({ name, cluster, context }: EtcdHost) =>
  context.cluster(cluster.name).endpoint(name)

/** Returns the status of a member once it has applied every write that was acknowledged before this call. */
export async function readServed(host: EtcdHost): Promise<EndpointStatus & { readonly term: number }> {
  const options = { signal: host.context.signal }
  await endpointOn(host).readThroughQuorum(options)
  const status = await endpointOn(host).status(options)
  return { ...status, term: status.raftTerm }
}

/** Compares a copy's log with that of a serving member. Also returns the term of its last committed entry. */
export async function compareWithServed(serving: EtcdHost, copy: WalSegment) {
  const { remote, layout, context } = serving
  const served = await readServed(serving)
  const { end, entries } = await readWalSegment(remote, logOf(layout), context.signal, copy.end.commit)
  return {
    term: copy.entries.findLast(({ index }) => index <= copy.end.commit)?.term,
    log: compareLogs(copy, { entries, end: { ...end, index: Math.max(end.index, served.raftIndex) } }),
  }
}
