import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { layoutOn } from './look-up.ts'
import { type Channel, openChannel } from './channel.ts'
import type { ChangeObserver, EtcdCluster } from './cluster.ts'
import { readClusterVersion } from './cluster-version.ts'
import { etcdEndpoint } from './endpoint.ts'
import { createPages, type Pages } from './pages.ts'
import { tlsSource } from './tls-files.ts'
import { tokenKeeper, withToken } from './token.ts'
import { createDialer, type MemberDialer } from './way.ts'
import type { OwnHost } from '../../../host/ssh/own-host.ts'
import { clientUrl } from '../../../../dsl/etcd/layout.ts'

/** A worker's channels to etcd members. Each is opened on first use and stays open until the pool is closed. */
export interface EtcdPool {
  /** Returns the client for a cluster. `observe` is called for every change made through this client. */
  cluster(cluster: Cluster, observe?: ChangeObserver): EtcdCluster
  close(): void
}

/** Looks up an inventory host by name. Returns `undefined` if there is no SSH access to the host. */
export type OwnHosts = (host: string) => Promise<OwnHost | undefined>

/** Creates a pool. Without `ownHosts`, members are only reached directly from the worker. */
export function createEtcdPool(ownHosts: OwnHosts = async () => undefined): EtcdPool {
  const clusters = new Map<string, Shared>()
  return {
    cluster(cluster, observe) {
      const key = JSON.stringify([cluster.name, cluster.tls, cluster.auth, cluster.timeouts])
      const shared = clusters.get(key) ?? sharedBy(cluster)
      clusters.set(key, shared)
      return etcdCluster(cluster, shared, ownHosts, observe)
    },
    close() {
      for (const { ports } of clusters.values())
        for (const { channel, pages } of ports.values()) {
          channel?.close()
          pages.close()
        }
      clusters.clear()
    },
  }
}

interface Port {
  readonly way: MemberDialer
  readonly pages: Pages
  channel?: Channel
}

type Shared = ReturnType<typeof sharedBy>

/** Creates the state shared by a cluster's clients: open ports, TLS files and authentication tokens. */
function sharedBy({ name, tls, auth }: Cluster) {
  const ports = new Map<string, Port>()
  const opened = () => [...ports.values()].flatMap(({ channel }) => (channel ? [channel] : []))
  return { ports, tls: tls && tlsSource(name, tls), keeper: auth && tokenKeeper(name, auth, opened) }
}

function etcdCluster(
  cluster: Cluster,
  { ports, tls, keeper }: Shared,
  ownHosts: OwnHosts,
  observe: ChangeObserver | undefined,
): EtcdCluster {
  const timeouts = timeoutsOf(cluster)
  const portAt = (host: string, url: string): Port => {
    // Members that listen on loopback have the same URL.
    const key = `${host} ${new URL(url).origin}`
    const known = ports.get(key)
    if (known) return known
    const way = createDialer(url, () => ownHosts(host))
    const port = { way, pages: createPages(url, way, tls, timeouts) }
    ports.set(key, port)
    return port
  }
  const get: EtcdCluster['get'] = (host, url, options) => portAt(host, url).pages.get(url, options)
  return {
    name: cluster.name,
    hosts: hostsOf(cluster),
    get,
    readDate: (host, url, options) => portAt(host, url).pages.readDate(url, options),
    endpoint(host) {
      const layout = layoutOn(cluster, host)
      const url = clientUrl(layout)
      const port = portAt(host, url)
      port.channel ??= openChannel({ host, url, way: port.way, timeouts, ...(tls && { tls }) })
      return etcdEndpoint({
        host,
        url,
        channel: keeper ? withToken(port.channel, keeper) : port.channel,
        clusterVersion: (options) =>
          readClusterVersion(layout, (page) => get(host, page, options), !cluster.managed),
        cacheDatabase: async (bytes, signal) =>
          (await ownHosts(host))?.cacheFile(`${layout.dataDir}/member/snap/db`, bytes, signal),
        observe,
        timeouts,
      })
    },
  }
}

/** Returns the members' hosts followed by the spares, without duplicates. */
export function hostsOf(cluster: Cluster): readonly string[] {
  return [...new Set([...Object.values(cluster.members), ...cluster.spares])]
}

/** Returns the hosts that can have files of a cluster. Of a managed cluster's, only those with a login can. */
export const storingHosts = ({ managed }: Cluster, hosts: readonly string[]): readonly string[] =>
  managed ? [...new Set([managed.workHost, ...hosts.filter((host) => managed.logins.includes(host))])] : hosts

export const lacksLogin = ({ managed }: Cluster, host: string): boolean =>
  managed?.logins.includes(host) === false
