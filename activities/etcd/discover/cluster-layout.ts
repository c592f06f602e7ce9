import { bareAddress, isLoopback } from '../../../dsl/util/address.ts'
import { hostnameOf, type DiscoveredMember, type SeenCluster } from './clusters.ts'
import type { Told } from './told.ts'

/** Returns the settings of etcd on the host of a member: its URLs as the members tell them, and what the host told. */
export function layoutOfSeat({ member, etcd }: DiscoveredMember, { certain }: SeenCluster): readonly Told[] {
  const from = certain ? 'the members' : 'initial-cluster'
  const peerUrl = peerUrlOf(member) ?? ''
  const client = clientUrlOf(member.clientUrls, hostnameOf(peerUrl))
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

/** Of several peer URLs the inventory names one: preferably one at whose address clients are served too. */
function peerUrlOf({ peerUrls, clientUrls }: DiscoveredMember['member']): string | undefined {
  const reachable = peerUrls.filter((url) => !isLoopback(hostnameOf(url)))
  const served = new Set(clientUrls.map(hostnameOf))
  return reachable.find((url) => served.has(hostnameOf(url))) ?? reachable[0] ?? peerUrls[0]
}

/** A member may have several client URLs. The one with the address of its peers reaches it from other hosts too. */
function clientUrlOf(urls: readonly string[], peerHost: string): URL | undefined {
  const valid = urls.filter((url) => URL.canParse(url))
  const best =
    valid.find((url) => hostnameOf(url) === peerHost) ??
    valid.find((url) => !isLoopback(hostnameOf(url))) ??
    valid[0]
  return best === undefined ? undefined : new URL(best)
}

/** `URL` leaves out the usual port of a scheme. */
const portOf = ({ port, protocol }: URL): number => Number(port || (protocol === 'https:' ? 443 : 80))
