import { isIP } from 'node:net'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { isLoopback, normalAddress } from '../../../../dsl/util/address.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { readWrittenSettings } from './settings-on-host.ts'
import { type Url, parseUrl, urlText, urlsIn } from '../formats/urls.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** A member's location before and after a change. */
export interface UrlMove {
  readonly from: EtcdLayout
  readonly to: EtcdLayout
  /** True if the member stays on its host, which may get a new address. */
  readonly sameHost: boolean
}

type Port = 'clientPort' | 'peerPort'

/** Returns the layout with the scheme and address that apply to either clients or peers. */
export function sideOf(layout: EtcdLayout, port: Port): EtcdLayout {
  const { scheme, peerScheme = scheme, address, clientAddress = address } = layout
  return port === 'peerPort' ? { ...layout, scheme: peerScheme } : { ...layout, address: clientAddress }
}

/**
 * Returns the URLs that a member advertises after its location changes. The number of URLs, their schemes and their
 * ports are preserved; only the parts specific to the old location change. At least one URL points to the new location.
 */
export function movedMemberUrls(current: readonly string[], move: UrlMove, port: Port): readonly string[] {
  const { sameHost } = move
  // A loopback client address says nothing about the address that the member advertises.
  const side = (layout: EtcdLayout) => {
    const own = sideOf(layout, port)
    return isLoopback(own.address) ? { ...own, address: layout.address } : own
  }
  const [from, to] = [side(move.from), side(move.to)]
  const urls = current.flatMap((text) => parseUrl(text) ?? [])
  const isAt = (url: Url, { address }: EtcdLayout) => normalAddress(url.address) === normalAddress(address)
  const isLocal = (url: Url) => isLoopback(url.address) && !isAt(url, from)
  // A member that stays on its host may be known by a name that is not in the inventory.
  const isNamed = (url: Url) => sameHost && isIP(url.address) === 0 && isIP(to.address) !== 0 && !isLocal(url)
  const leadsThere = (url: Url) =>
    url.port === to[port] && (isAt(url, to) || isAt(url, sideOf(move.to, port)) || isNamed(url))
  const stale = urls.some((url) => isAt(url, from) || leadsThere(url))
    ? from.address
    : urls.find((url) => !isLocal(url))?.address
  const moves = (url: Url) => (sameHost ? url.address === stale : !isLocal(url))
  const moved = urls.map((url) => {
    const next = {
      scheme: from.scheme === to.scheme ? url.scheme : to.scheme,
      address: moves(url) ? to.address : url.address,
      port: url.port === from[port] ? to[port] : url.port,
    }
    const isSame = next.scheme === url.scheme && next.address === url.address && next.port === url.port
    return { ...next, text: isSame ? url.text : urlText(next) }
  })
  const sockets = current.filter((text) => parseUrl(text) === undefined)
  if (moved.some(leadsThere)) return [...new Set([...moved.map(({ text }) => text), ...sockets])]
  const scheme = urls.some(isLocal) ? to.scheme : (moved[0]?.scheme ?? to.scheme)
  return [urlText({ scheme, address: to.address, port: to[port] })]
}

/** Returns the peer URL for a new member, with the same scheme as its peers. That may differ from the client scheme. */
export function newPeerUrl(layout: EtcdLayout, ofPeers: readonly string[]): string {
  const [only, ...others] = new Set(ofPeers.flatMap((url) => parseUrl(url)?.scheme ?? []))
  const scheme = (others.length === 0 ? only : undefined) ?? sideOf(layout, 'peerPort').scheme
  return urlText({ scheme, address: layout.address, port: layout.peerPort })
}

/** Returns the peer URLs that the member configured on `from` would have on `host`. Does not need a running cluster. */
export async function findPeerUrls(
  context: ActionContext,
  cluster: Cluster,
  { from, host }: { readonly from: string; readonly host: string },
): Promise<readonly string[]> {
  const move = { from: layoutOn(cluster, from), to: layoutOn(cluster, host), sameHost: from === host }
  const settings = await readWrittenSettings(context.host(from), move.from)
  return movedMemberUrls(urlsIn(settings?.get('initial-advertise-peer-urls')), move, 'peerPort')
}
