import { bareAddress, isLoopback } from '../../../../dsl/util/address.ts'
import type { DiscoveredMember, SeenCluster } from './clusters.ts'
import type { SourcedValue } from './told.ts'
import { hostOfUrl } from './membership.ts'

/**
 * Returns the etcd configuration for a member's host: the URLs from the member list, plus the values found on the host.
 */
export function layoutOfMember(
  { member, etcd }: DiscoveredMember,
  { certain }: SeenCluster,
): readonly SourcedValue[] {
  const from = certain ? 'the members' : 'initial-cluster'
  const peerUrl = peerUrlOf(member) ?? ''
  const client = clientUrlOf(member.clientUrls, hostOfUrl(peerUrl))
  const peer = URL.canParse(peerUrl) ? new URL(peerUrl) : undefined
  const [forClients, forPeers] = [client ?? peer, peer ?? client]
  if (forClients === undefined || forPeers === undefined) return etcd?.layout ?? []
  const scheme = ({ protocol }: URL) => protocol.replace(':', '')
  const address = ({ hostname }: URL) => bareAddress(hostname)
  const values = {
    scheme: scheme(forClients),
    ...(scheme(forPeers) !== scheme(forClients) && { peerScheme: scheme(forPeers) }),
    address: address(forPeers),
    ...(address(forClients) !== address(forPeers) && { clientAddress: address(forClients) }),
    ...(client && { clientPort: portOf(client) }),
    ...(peer && { peerPort: portOf(peer) }),
  }
  return [...Object.entries(values).map(([key, value]) => ({ key, value, from })), ...(etcd?.layout ?? [])]
}

/** Picks the one peer URL for the inventory, preferring an address that also serves clients. */
function peerUrlOf({ peerUrls, clientUrls }: DiscoveredMember['member']): string | undefined {
  const reachable = peerUrls.filter((url) => !isLoopback(hostOfUrl(url)))
  const served = new Set(clientUrls.map(hostOfUrl))
  return reachable.find((url) => served.has(hostOfUrl(url))) ?? reachable[0] ?? peerUrls[0]
}

/** Picks one of a member's client URLs, preferring the one on its peer address, which other hosts can reach. */
function clientUrlOf(urls: readonly string[], peerHost: string): URL | undefined {
  const valid = urls.filter((url) => URL.canParse(url))
  const best =
    valid.find((url) => hostOfUrl(url) === peerHost) ??
    valid.find((url) => !isLoopback(hostOfUrl(url))) ??
    valid[0]
  return best === undefined ? undefined : new URL(best)
}

/** `URL` omits a scheme's default port. */
const portOf = ({ port, protocol }: URL): number => Number(port || (protocol === 'https:' ? 443 : 80))
