import { normalAddress } from '../../../../dsl/util/address.ts'
import { attempt } from '../../../common/failure.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { readLeased } from '../leases/census.ts'
import type { KnownServers } from '../patroni/hold.ts'
import { readPatroniFiles } from './patroni-files.ts'
import { findServingEndpoint } from '../../quorum/status/serving-endpoint.ts'

/** Reads the configuration of each Patroni server in the inventory. `why` is set instead if that is not possible. */
export const readDeclared = ({ context, cluster }: ClusterScope, files = cluster.after.patroni ?? []) =>
  Promise.all(
    files.map(async ({ host, path }) => {
      const read = await attempt(async () => (await readPatroniFiles(context.host(host), path)).config)
      const place = { host, path, address: normalAddress(context.host(host).address) }
      return 'why' in read
        ? { ...place, why: read.why, config: undefined }
        : { ...place, why: '', config: read.value }
    }),
  )

export type DeclaredServer = Awaited<ReturnType<typeof readDeclared>>[number]

/** Finds the running Patroni clusters by their keys. `unknown` is set if that is not possible. */
export async function findRunningPatroni({ context, cluster }: ClusterScope) {
  const find = async () => {
    const endpoint = await findServingEndpoint(context, cluster.name, Object.values(cluster.members))
    return { endpoint, running: (await readLeased(endpoint.keyspace(context.signal))).patroni, unknown: '' }
  }
  // An election can fail the first try.
  const read = await attempt(() => find().catch(find))
  if ('value' in read) return read.value
  return {
    endpoint: undefined,
    running: [],
    unknown: `Could not check whether Patroni uses ${cluster.name}: ${read.why}`,
  }
}

/**
 * Lists the servers that a restore must hold even if its data lacks them: the declared ones, those that use the cluster
 * if it `isServing`, and the Patroni clusters that a newer backup has `counted`.
 */
export async function findKnownServers(
  scope: ClusterScope,
  { isServing = false, counted = [] }: { isServing?: boolean; counted?: readonly string[] | undefined } = {},
): Promise<KnownServers> {
  const [declared, found] = await Promise.all([readDeclared(scope), isServing && findRunningPatroni(scope)])
  const blank = { name: '', apiUrl: '', databaseUrl: '', host: '', address: '' }
  return [
    // A manifest has names for display. One that had to be shortened or escaped is no prefix.
    ...counted.flatMap((name) => (/^[\w/.-]{2,99}$/.test(name) ? { ...blank, prefix: `${name}/` } : [])),
    ...declared.map(({ host, address, config }) => {
      const { name = '', apiUrl = '', databaseUrl = '', prefix = '', section } = config ?? {}
      // The v2 API has keys of its own, which a hold does not reach.
      return { name, apiUrl, databaseUrl, host, address, prefix: section === 'etcd' ? '' : prefix }
    }),
    ...(found ? found.running : []).flatMap(({ prefix, servers }) =>
      servers.map(({ name, apiUrl, databaseUrl }) => ({ ...blank, prefix, name, apiUrl, databaseUrl })),
    ),
  ]
}
