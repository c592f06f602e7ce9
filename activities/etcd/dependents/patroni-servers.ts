import { normalAddress } from '../../../dsl/util/address.ts'
import { ActionError, attempt } from '../../common/failure.ts'
import type { ClusterScope } from '../host/etcd-host.ts'
import { readLeased } from '../leases/census.ts'
import { patroniConfigIn } from '../patroni/config-file.ts'
import { missingFile, readHostFile } from './host-file.ts'
import { findServingEndpoint } from '../inspect/serving-endpoint.ts'

/** Reads the configuration of each Patroni server in the inventory. `why` is set instead if that is not possible. */
export const readDeclared = ({ context, cluster }: ClusterScope, files = cluster.after.patroni ?? []) =>
  Promise.all(
    files.map(async ({ host, path }) => {
      const read = await attempt(async () => {
        const { text } = await readHostFile(context.host(host), { path, hasSecrets: true })
        if (text === undefined) throw new ActionError(missingFile(host, path))
        const config = patroniConfigIn(text)
        if (!config) throw new ActionError(`${path} on ${host} is not valid YAML.`)
        return config
      })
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
