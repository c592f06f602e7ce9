import { attempt } from '../../common/failure.ts'
import { findRunningPatroni } from '../dependents/patroni-servers.ts'
import type { ClusterScope } from '../host/etcd-host.ts'
import { readHolds } from '../patroni/hold.ts'
import { patroniName } from '../patroni/state.ts'

export type ObservedPatroni = Awaited<ReturnType<typeof observePatroni>>

/** Returns the Patroni clusters that could be found. An empty list does not prove that there are none. */
export async function observePatroni(scope: ClusterScope) {
  const { endpoint, running } = await findRunningPatroni(scope)
  const holds = endpoint && (await attempt(() => readHolds(endpoint.keyspace(scope.context.signal))))
  return {
    scopes: running.map(patroniName),
    servers: running.flatMap(({ servers }) => servers.map(({ name }) => name)),
    declared: scope.cluster.after.patroni?.length ?? 0,
    held: holds && 'value' in holds ? holds.value.map(patroniName) : [],
  }
}
