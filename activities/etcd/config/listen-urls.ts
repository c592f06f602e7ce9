import { isIP } from 'node:net'
import { bracketed, comparable, isLoopback } from '../../../dsl/util/address.ts'
import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { sideOf } from './member-urls.ts'

/** The host that listen URLs come from, and the host that they are for. */
export interface Moved {
  readonly from: EtcdLayout
  readonly to: EtcdLayout
  /** The IP addresses of the new host, if the inventory names it by a DNS name and they are known. */
  readonly bind?: readonly string[]
}

/**
 * Converts listen URLs for another host. Adds the host's own address and port if none of the URLs includes them. Drops
 * other addresses of the former host.
 */
export function listenUrls(current: string, move: Moved, port: 'clientPort' | 'peerPort'): string {
  const { scheme } = sideOf(move.to, port)
  const urls = movedUrls(current, {
    ...move,
    from: { ...move.from, scheme: sideOf(move.from, port).scheme },
    to: { ...move.to, scheme },
  })
  const moved = { ...move, to: sideOf(move.to, port) }
  const own = bound(moved).map((host) => `${moved.to.scheme}://${host}:${moved.to[port]}`)
  const served = urls.some((url) => {
    const { host, port: at } = partsOf(url)
    const there =
      isEverywhere(host) || bound(moved).includes(host) || (isIP(moved.to.address) === 0 && !isLoopback(host))
    return there && at === String(moved.to[port])
  })
  return unshared(served ? urls : [...own, ...urls]).join(',')
}

/** Converts the listen URLs for peers, so that each advertised URL has a listener with its port and scheme. */
export function peerListenUrls(current: string, moved: Moved, advertised: readonly string[]): string {
  const wanted = advertised.map(partsOf).filter(({ port }) => port !== undefined)
  const urls = listenUrls(current, moved, 'peerPort')
    .split(',')
    .map((url) => {
      const { scheme, port } = partsOf(url)
      const schemes = wanted.filter((each) => each.port === port).map((each) => each.scheme)
      return schemes.length === 0 || schemes.includes(scheme)
        ? url
        : url.replace(scheme, schemes[0] ?? scheme)
    })
  const missing = wanted.filter(({ port }) => urls.every((url) => partsOf(url).port !== port))
  const added = missing.flatMap(({ scheme, port }) =>
    bound(moved).map((host) => `${scheme}://${host}:${port}`),
  )
  return [...new Set([...urls, ...added])].join(',')
}

/** Converts listen URLs for another host. */
export function movedUrls(current: string, moved: Moved): readonly string[] {
  const { from, to } = moved
  const ports = new Map([
    [String(from.clientPort), String(to.clientPort)],
    [String(from.peerPort), String(to.peerPort)],
  ])
  const urls = comparable(current)
    .split(',')
    .map((url) => url.trim().replace(/\/$/, ''))
    .filter(Boolean)
    .flatMap((url) => {
      const { scheme, host, port } = partsOf(url)
      if (port === undefined) return [url]
      if (from.clientAddress !== undefined && host === bracketed(from.clientAddress) && !isLoopback(host))
        return bound({ ...moved, to: sideOf(to, 'clientPort') }).map(
          (at) => `${scheme}://${at}:${ports.get(port) ?? port}`,
        )
      const own =
        host === bracketed(from.address) ||
        (isIP(from.address) === 0 && !isEverywhere(host) && !isLoopback(host))
      const stays = from.address === to.address || isEverywhere(host) || (isLoopback(host) && !own)
      if (!stays && !own) return []
      // A single port may use another scheme than the host, and keeps it unless the host's scheme changes.
      const newScheme = from.scheme === to.scheme ? scheme : to.scheme
      return (stays ? [host] : bound(moved)).map((at) => `${newScheme}://${at}:${ports.get(port) ?? port}`)
    })
  return [...new Set(urls)]
}

/**
 * Returns the IP addresses to listen on, because etcd accepts no DNS names there. If they are unknown, etcd listens on
 * all addresses. Go's `net.Listen` includes IPv6 addresses in `0.0.0.0`.
 */
function bound({ to, bind = [] }: Moved): readonly string[] {
  if (isIP(to.address) !== 0) return [bracketed(to.address)]
  return bind.length === 0 ? ['0.0.0.0'] : bind.map(bracketed)
}

/** Removes URLs whose port another URL already uses on all addresses, because etcd could not bind both. */
function unshared(urls: readonly string[]): readonly string[] {
  const everywhere = urls.filter((url) => isEverywhere(partsOf(url).host))
  const shared = (url: string) =>
    everywhere.some((each) => each !== url && partsOf(each).port === partsOf(url).port)
  return urls.filter((url) => isEverywhere(partsOf(url).host) || !shared(url))
}

interface Parts {
  readonly scheme: string
  readonly host: string
  /** Left out for a URL without a TCP port, such as that of a Unix socket. */
  readonly port?: string
}

function partsOf(url: string): Parts {
  const [, scheme = '', host = '', port] = /^(https?):\/\/(.*):(\d+)$/.exec(url) ?? []
  return { scheme, host, ...(port !== undefined && { port }) }
}

function isEverywhere(host: string): boolean {
  return /^(|0\.0\.0\.0|\[::\])$/.test(host)
}
