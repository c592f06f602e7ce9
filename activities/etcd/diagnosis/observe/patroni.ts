import { attempt } from '../../../common/failure.ts'
import { findRunningPatroni } from '../../applications/clients/patroni-servers.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { readHolds } from '../../applications/patroni/hold.ts'
import { patroniName } from '../../applications/patroni/state.ts'
import { findServingEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { problemsOf } from '../../../common/problems.ts'

export type ObservedPatroni = Awaited<ReturnType<typeof observePatroni>>

/** Returns the Patroni clusters that could be found, and the checks that failed. */
export async function observePatroni(scope: ClusterScope) {
  const { context, cluster } = scope
  const [{ running, unknown }, holds] = await Promise.all([
    findRunningPatroni(scope),
    attempt(async () => {
      const endpoint = await findServingEndpoint(context, cluster.name, Object.values(cluster.members))
      return readHolds(endpoint.keyspace(context.signal))
    }),
  ])
  return {
    unknown: problemsOf(
      unknown || ('why' in holds && `Could not check whether Patroni is on hold: ${holds.why}`),
    ),
    scopes: running.map(patroniName),
    servers: running.flatMap(({ servers }) => servers.map(({ name }) => name)),
    declared: cluster.after.patroni?.length ?? 0,
    held: 'value' in holds ? holds.value.filter(({ isActive }) => isActive).map(patroniName) : [],
  }
}
