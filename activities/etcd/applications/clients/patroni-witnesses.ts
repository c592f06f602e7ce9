import { posix } from 'node:path'
import { isRecord } from '../../../../dsl/util/json.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { attempt } from '../../../common/failure.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { distinctServers, type Hold } from '../patroni/hold.ts'
import type { Witnesses } from '../patroni/release.ts'
import { askServers } from '../patroni/rest-api.ts'
import { type DynamicConfig, type SavedConfig, whyConfigIsInDoubt } from '../patroni/site.ts'
import type { PatroniServer } from '../patroni/state.ts'
import { readHostFile } from './host-file.ts'
import type { DeclaredServer } from './patroni-servers.ts'

/** Returns what the inventory and the servers themselves can say about one of `all` holds. */
export function witnessesOf(
  { context, cluster }: ClusterScope,
  hold: Hold,
  all: readonly Hold[],
  declared: readonly DeclaredServer[],
) {
  const own = declared.filter(({ config }) => (config?.prefix ?? hold.prefix) === hold.prefix)
  const readable = own.flatMap(({ host, config }) => (config?.name ? { ...config, host } : []))
  /** Adds the servers in the inventory, which may be newer than the backup. One without a name is known by its address. */
  const expected = (servers: readonly PatroniServer[]) => {
    const known = new Set([...all, ...servers].flatMap(({ addresses }) => addresses))
    const names = own.map(
      ({ host, address, config }) => config?.name || (known.has(address) ? '' : `the server on ${host}`),
    )
    return distinctServers([...names, ...hold.names])
  }
  /** A firewall may admit only the other servers, or only etcd's hosts. */
  const get = (url: string) => {
    const hosts = new Set([...readable.map(({ host }) => host), ...Object.values(cluster.members)])
    const options = { signal: context.signal, timeoutMs: 5000 }
    return Promise.any([...hosts].map((host) => context.cluster(cluster.name).get(host, url, options)))
  }
  /** Source: Patroni 4.1.4, `save_cache` in patroni/config.py. */
  const readSaved = async (name: string): Promise<DynamicConfig | undefined> => {
    const { host = '', dataDir = '' } = readable.find((one) => one.name === name) ?? {}
    if (!posix.isAbsolute(dataDir)) return undefined
    const file = { path: posix.join(dataDir, 'patroni.dynamic.json'), hasSecrets: true }
    const read = await attempt(() => readHostFile(context.host(host), file))
    const saved = 'value' in read ? tryParseJson(read.value.text ?? '') : undefined
    return isRecord(saved) ? saved : undefined
  }
  const withSaved = async ({ name, timeline }: PatroniServer): Promise<SavedConfig> => ({
    ...{ name, timeline },
    config: await readSaved(name),
  })
  const doubt: Witnesses['doubt'] = async ({ config, servers }, server) => {
    // With a `config` key, all servers have the same configuration.
    if (config) return ''
    const [chosen, saved] = await Promise.all([withSaved(server), Promise.all(servers.map(withSaved))])
    return whyConfigIsInDoubt(chosen, saved, hold.mayBeDemoted && !server.isPrimary)
  }
  return { expected, doubt, readSaved, ask: () => askServers(get, hold) }
}
