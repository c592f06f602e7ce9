import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import { clientUrl, type Cluster } from '../../../dsl/inventory/inventory.ts'
import { layoutOn } from './look-up.ts'
import { type Channel, openChannel } from './channel.ts'
import type { ChangeObserver, EtcdCluster } from './cluster.ts'
import { readClusterVersion } from './cluster-version.ts'
import { etcdEndpoint } from './endpoint.ts'
import { createPages, type Pages } from './pages.ts'
import { tlsSource, type TlsSource } from './tls-files.ts'
import { type TokenKeeper, tokenKeeper, withToken } from './token.ts'
import { createDialer, type MemberDialer } from './way.ts'
import type { OwnHost } from '../../host/ssh/own-host.ts'

/** A worker's channels to etcd members. Each is opened on first use and stays open until the pool is closed. */
export interface EtcdPool {
  /** Returns the client of a cluster. `observe` is called for every change that goes through this client. */
  cluster(cluster: Cluster, observe?: ChangeObserver): EtcdCluster
  close(): void
}

/** Returns a host of the inventory by its name, or `undefined` if there is no SSH to it. */
export type OwnHosts = (host: string) => Promise<OwnHost | undefined>

/** Without `ownHosts`, members are reached only from the worker. */
export function createEtcdPool(ownHosts: OwnHosts = async () => undefined): EtcdPool {
  const clusters = new Map<string, Channels>()
  const channelsOf = (cluster: Cluster): Channels => {
    const key = JSON.stringify([cluster.name, cluster.tls, cluster.auth, cluster.timeouts])
    const channels = clusters.get(key) ?? createChannels(cluster, ownHosts)
    clusters.set(key, channels)
    return channels
  }
  return {
    cluster: (cluster, observe) => etcdCluster(cluster, channelsOf(cluster), observe),
    close() {
      for (const channels of clusters.values()) channels.close()
      clusters.clear()
    },
  }
}

/** The channels to the members of one cluster. They share its TLS files and its user. */
interface Channels {
  channel(host: string, url: string): Channel
  readonly get: EtcdCluster['get']
  close(): void
}

interface Port {
  readonly way: MemberDialer
  readonly pages: Pages
  channel?: Channel
}

function createChannels(cluster: Cluster, ownHosts: OwnHosts): Channels {
  const { name, tls: files, auth } = cluster
  const timeouts = timeoutsOf(cluster)
  const ports = new Map<string, Port>()
  const tls: TlsSource | undefined = files && tlsSource(name, files)
  const opened = () => [...ports.values()].flatMap(({ channel }) => (channel ? [channel] : []))
  const keeper: TokenKeeper | undefined = auth && tokenKeeper(name, auth, opened)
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
  return {
    channel(host, url) {
      const port = portAt(host, url)
      port.channel ??= openChannel({ host, url, way: port.way, timeouts, ...(tls && { tls }) })
      return keeper ? withToken(port.channel, keeper) : port.channel
    },
    get: (host, url, options) => portAt(host, url).pages.get(url, options),
    close() {
      for (const { channel, pages } of ports.values()) {
        channel?.close()
        pages.close()
      }
      ports.clear()
    },
  }
}

function etcdCluster(cluster: Cluster, channels: Channels, observe: ChangeObserver | undefined): EtcdCluster {
  return {
    name: cluster.name,
    hosts: hostsOf(cluster),
    get: channels.get,
    endpoint(host) {
      const layout = layoutOn(cluster, host)
      const url = clientUrl(layout)
      return etcdEndpoint({
        host,
        url,
        channel: channels.channel(host, url),
        clusterVersion: (options) => readClusterVersion(layout, (page) => channels.get(host, page, options)),
        observe,
        timeouts: timeoutsOf(cluster),
      })
    },
  }
}

/** Returns the hosts of the members, then the spares, without duplicates. */
export function hostsOf(cluster: Cluster): readonly string[] {
  return [...new Set([...Object.values(cluster.members), ...cluster.spares])]
}
