import { normalAddress } from '../../../dsl/util/address.ts'
import { ActionError, attempt } from '../../common/failure.ts'
import type { ClusterScope } from '../host/etcd-host.ts'
import { readLeased } from '../leases/census.ts'
import { patroniConfigIn } from '../patroni/config-file.ts'
import { missingFile, readHostFile } from './host-file.ts'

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
  const { signal } = context
  const serving = Object.values(cluster.members).map(async (host) => {
    const endpoint = context.cluster(cluster.name).endpoint(host)
    await endpoint.readThroughQuorum({ signal })
    return endpoint
  })
  const endpoint = await Promise.any(serving).catch(() => undefined)
  const read = endpoint
    ? await attempt(() => readLeased(endpoint.keyspace(signal)))
    : { why: 'No member serves reads.' }
  return 'why' in read
    ? { endpoint, running: [], unknown: `Could not check whether Patroni uses ${cluster.name}: ${read.why}` }
    : { endpoint, running: read.value.patroni, unknown: '' }
}
