import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { initialClusterText } from '../../config/files/member-settings.ts'
import { mapValues } from '../../../../dsl/util/json.ts'
import { clientUrl, type EtcdLayout, peerUrl } from '../../../../dsl/etcd/layout.ts'

/** How the members of a new cluster discover each other. */
export type PeerDiscovery =
  | { readonly kind: 'static' }
  /** Discovery through a domain's SRV records. `name` is their suffix (`--discovery-srv-name`), or "". */
  | { readonly kind: 'dns'; readonly domain: string; readonly name: string }
  /** Another etcd cluster acts as the discovery service. The token is single-use. */
  | { readonly kind: 'service'; readonly registry: Cluster; readonly token: string }

export interface BootstrapPlan {
  readonly cluster: Cluster
  readonly discovery: PeerDiscovery
  /** Directory with the certificates, as etcd sees it. Ignored without TLS. */
  readonly pki: string
  /** Additional settings, by flag name. */
  readonly more: Readonly<Record<string, string>>
}

/** Returns the value for `--initial-cluster`. */
export function initialClusterOf(cluster: Cluster): string {
  return initialClusterText(mapValues(cluster.members, (host) => peerUrl(layoutOn(cluster, host))))
}

/**
 * Returns the settings for a member's first start, excluding its name, its URLs and the token. An empty value removes a
 * setting.
 * Source: etcd's configuration flags and clustering guide. The discovery service flags are those of etcd 3.6 and later.
 */
export function firstSettings({ discovery, pki, more, cluster }: BootstrapPlan, host: string) {
  const { scheme } = layoutOn(cluster, host)
  return { ...tlsSettings(scheme, pki), ...discoverySettings(discovery, pki), ...more }
}

/**
 * Returns the settings for all later starts. These settings remove the discovery flags, which a member with data does
 * not need.
 */
export function laterSettings(plan: BootstrapPlan, host: string): Readonly<Record<string, string>> {
  const first = Object.keys(firstSettings(plan, host)).filter((flag) => flag.startsWith('discovery'))
  const removed = Object.fromEntries(first.map((flag) => [flag, '']))
  return { ...firstSettings({ ...plan, discovery: { kind: 'static' } }, host), ...removed }
}

/** The file names in a certificate directory. */
export const pkiFiles = ['ca.crt', 'server.crt', 'server.key', 'peer.crt', 'peer.key'] as const
export type PkiFile = (typeof pkiFiles)[number]

/** Returns the settings that make a member use the certificates in a directory. */
export function tlsSettings(scheme: EtcdLayout['scheme'], pki: string): Readonly<Record<string, string>> {
  if (scheme === 'http') return {}
  return {
    'cert-file': `${pki}/server.crt`,
    'key-file': `${pki}/server.key`,
    'trusted-ca-file': `${pki}/ca.crt`,
    'client-cert-auth': 'true',
    'peer-cert-file': `${pki}/peer.crt`,
    'peer-key-file': `${pki}/peer.key`,
    'peer-trusted-ca-file': `${pki}/ca.crt`,
    'peer-client-cert-auth': 'true',
  }
}

function discoverySettings(discovery: PeerDiscovery, pki: string): Readonly<Record<string, string>> {
  if (discovery.kind === 'static') return {}
  if (discovery.kind === 'dns')
    return {
      'initial-cluster': '',
      'discovery-srv': discovery.domain,
      ...(discovery.name !== '' && { 'discovery-srv-name': discovery.name }),
    }
  const { registry, token } = discovery
  const layouts = Object.values(registry.members).map((host) => layoutOn(registry, host))
  const secure = layouts.some(({ scheme }) => scheme === 'https')
  return {
    'initial-cluster': '',
    'discovery-endpoints': layouts.map(clientUrl).join(','),
    'discovery-token': token,
    ...(secure && {
      'discovery-insecure-transport': 'false',
      'discovery-cacert': `${pki}/ca.crt`,
      'discovery-cert': `${pki}/peer.crt`,
      'discovery-key': `${pki}/peer.key`,
    }),
  }
}
