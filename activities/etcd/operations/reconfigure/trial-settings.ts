import { peersUseTls } from '../../config/files/model-settings.ts'
import type { Changes } from '../../config/formats/changes.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** Returns the changes that turn a member's configuration into that of a throwaway etcd. */
export function trialSettings(settings: ReadonlyMap<string, string>, layout: EtcdLayout): Changes {
  // Use https if certificates are configured, because etcd ignores them for http.
  const clients = settings.has('cert-file') ? 'https' : layout.scheme
  const peers = settings.has('peer-cert-file') || peersUseTls(layout, settings) ? 'https' : 'http'
  const hasTimes = Object.keys(quickElection).some((flag) => settings.has(flag))
  return {
    ...ownSettings(clients, peers),
    // Only on a port does etcd 3.5 or later refuse TLS for peers without a certificate. Nobody can connect to it then.
    // Source: `newListener` in client/pkg/transport/listener.go.
    ...(peers === 'https' && !hasPeerCertificate(settings) && { 'listen-peer-urls': 'https://127.0.0.1:0' }),
    ...(!hasTimes && quickElection),
    ...(quietLevels.has(settings.get('log-level') ?? '') && { 'log-level': 'info' }),
  }
}

const hasPeerCertificate = (settings: ReadonlyMap<string, string>): boolean =>
  settings.has('peer-cert-file') || /^(1|t|true)$/i.test(settings.get('peer-auto-tls') ?? '')

/**
 * With the default timings, etcd takes up to a second to elect itself. Timings that a member sets are not overridden.
 */
const quickElection = { 'heartbeat-interval': '10', 'election-timeout': '50' }

/** At these levels, etcd does not log that it is serving. Source: `etcd --help`, 3.4 to 3.7. */
const quietLevels: ReadonlySet<string> = new Set(['warn', 'error', 'panic', 'fatal'])

/** With `unix` or `unixs`, etcd listens on the file HOST:PORT in its working directory. */
const asSocket = (url: string): string => url.replace(/^http/, 'unix')

/**
 * Returns the settings that the throwaway etcd must not share with the member. It gets its own name, directory and
 * sockets, and none of the settings that need a cluster or make etcd write or listen elsewhere.
 */
function ownSettings(clients: string, peers: string): Changes {
  const none = [
    'wal-dir',
    'force-new-cluster',
    'log-outputs',
    'log-output',
    'listen-client-http-urls',
    'listen-metrics-urls',
    'initial-cluster-state',
    'initial-cluster-token',
    'discovery',
    'discovery-token',
    'discovery-endpoints',
    'discovery-srv',
    'initial-election-tick-advance',
    'experimental-initial-corrupt-check',
    'pre-vote',
  ]
  const [client, peer] = [`${clients}://127.0.0.1:1`, `${peers}://127.0.0.1:2`]
  return {
    ...Object.fromEntries(none.map((flag) => [flag, ''])),
    name: 'try',
    'data-dir': '@DIR@/data',
    'initial-cluster': `try=${peer}`,
    'listen-client-urls': asSocket(client),
    'advertise-client-urls': client,
    'listen-peer-urls': asSocket(peer),
    'initial-advertise-peer-urls': peer,
  }
}
