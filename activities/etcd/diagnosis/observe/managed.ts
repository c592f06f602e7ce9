import type { ManagedEtcd } from '../../../../dsl/etcd/managed.ts'
import { whyWorkHostUnfit } from '../../backup/snapshots/work-host.ts'
import { type ClusterScope, memberHosts } from '../../access/host/etcd-host.ts'
import { observeDatabases } from './databases.ts'
import { observeHost } from './host.ts'
import { queryMembers, observeQuorum, readOwnCertificates } from './members.ts'
import type { Observation } from './observation.ts'
import { observePatroni } from './patroni.ts'

/** Observes a cluster that another program manages. How its members start and reach each other is left to that program. */
export async function observeManaged(
  scope: ClusterScope,
  managed: ManagedEtcd,
  hash: boolean,
): Promise<Observation> {
  const { cluster, context } = scope
  const [members, hosts, own] = await Promise.all([
    queryMembers(scope, hash).then((answers) => observeQuorum(scope, answers)),
    Promise.all(memberHosts(cluster, context).map((host) => observeHost(host, true))),
    readOwnCertificates(cluster),
  ])
  const [space, patroni, problem] = await Promise.all([
    observeDatabases(scope, members.etcd),
    members.quorum.lost === 'no' ? observePatroni(scope) : undefined,
    whyWorkHostUnfit(scope, managed.workHost, members.etcd.version),
  ])
  return {
    ...members,
    ...space,
    ...{ ways: [], moves: [], readdressed: [], running: [], controlPlane: { planes: [], stopped: [] } },
    cluster: cluster.name,
    managed: { ...managed, problem },
    hosts,
    ...(patroni && { patroni }),
    certificates: own.certificates,
    unknown: [members, own, ...hosts, space, patroni].flatMap((part) => part?.unknown ?? []),
  }
}
