import { isIP } from 'node:net'
import { comparable, isLoopback } from '../../../../dsl/util/address.ts'
import { sideOf } from './member-urls.ts'
import { type Url, isEverywhere, parseUrl, urlText, urlsIn } from '../formats/urls.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The source and target hosts for converting listen URLs. */
export interface Moved {
  readonly from: EtcdLayout
  readonly to: EtcdLayout
  /** The new host's IP addresses, if they are known and the inventory identifies the host by a DNS name. */
  readonly bind?: readonly string[]
}

/**
 * Converts listen URLs for another host. Adds the host's own address and port if none of the URLs covers them, and
 * drops the old host's other addresses.
 */
export function listenUrls(current: string, move: Moved, port: 'clientPort' | 'peerPort'): string {
  const { scheme } = sideOf(move.to, port)
  const urls = movedUrls(current, {
    ...move,
    from: { ...move.from, scheme: sideOf(move.from, port).scheme },
    to: { ...move.to, scheme },
  })
  const moved = { ...move, to: sideOf(move.to, port) }
  const { address, [port]: at } = moved.to
  const own = bound(moved)
  const serves = (url: Url) =>
    isEverywhere(url.address) ||
    own.includes(url.address) ||
    (isIP(address) === 0 && !isLoopback(url.address))
  const added = parsed(urls).some((url) => url.port === at && serves(url)) ? [] : own
  return unshared([...added.map((each) => urlText({ scheme, address: each, port: at })), ...urls]).join(',')
}

/** Converts the peer listen URLs so that each advertised URL has a listener with the same port and scheme. */
export function peerListenUrls(current: string, moved: Moved, advertised: readonly string[]): string {
  const wanted = parsed(advertised)
  const urls = urlsIn(listenUrls(current, moved, 'peerPort')).map((text) => {
    const url = parseUrl(text)
    const schemes = wanted.filter(({ port }) => port === url?.port).map(({ scheme }) => scheme)
    return url && !schemes.includes(url.scheme) ? urlText({ ...url, scheme: schemes[0] ?? url.scheme }) : text
  })
  const missing = wanted.filter(({ port }) => parsed(urls).every((url) => url.port !== port))
  const added = missing.flatMap((url) => bound(moved).map((address) => urlText({ ...url, address })))
  return [...new Set([...urls, ...added])].join(',')
}

/** Converts listen URLs for another host. */
export function movedUrls(current: string, moved: Moved): readonly string[] {
  const { from, to } = moved
  const ports = new Map([
    [from.clientPort, to.clientPort],
    [from.peerPort, to.peerPort],
  ])
  const urls = urlsIn(comparable(current)).flatMap((text) => {
    const url = parseUrl(text)
    if (url === undefined) return [text.replace(/\/$/, '')]
    const { address: host } = url
    const at = (addresses: readonly string[], scheme: string) =>
      addresses.map((address) => urlText({ scheme, address, port: ports.get(url.port) ?? url.port }))
    if (host === from.clientAddress && !isLoopback(host))
      return at(bound({ ...moved, to: sideOf(to, 'clientPort') }), url.scheme)
    const own =
      host === from.address || (isIP(from.address) === 0 && !isEverywhere(host) && !isLoopback(host))
    const stays = from.address === to.address || isEverywhere(host) || (isLoopback(host) && !own)
    if (!stays && !own) return []
    // A URL may use a different scheme from the host's default. Keep that scheme unless the default changes.
    return at(stays ? [host] : bound(moved), from.scheme === to.scheme ? url.scheme : to.scheme)
  })
  return [...new Set(urls)]
}

/**
 * Returns the IP addresses to listen on, because etcd does not accept DNS names in listen URLs. If the IPs are unknown,
 * etcd listens on all addresses. In Go's `net.Listen`, `0.0.0.0` also covers IPv6 addresses.
 */
function bound({ to, bind = [] }: Moved): readonly string[] {
  if (isIP(to.address) !== 0) return [to.address]
  return bind.length === 0 ? ['0.0.0.0'] : bind
}

/** Removes a URL if another URL already listens on its port on all addresses, because etcd could not bind both. */
function unshared(urls: readonly string[]): readonly string[] {
  const everywhere = parsed(urls).filter(({ address }) => isEverywhere(address))
  const covered = parsed(urls).filter(
    ({ address, port }) => !isEverywhere(address) && everywhere.some((url) => url.port === port),
  )
  return urls.filter((url) => !covered.some(({ text }) => text === url))
}

const parsed = (urls: readonly string[]) => urls.flatMap((url) => parseUrl(url) ?? [])
