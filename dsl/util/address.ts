import { lookAlikeIn } from './look-alike.ts'

/** Host names and IP addresses as people write them. IPv6 addresses may have brackets everywhere. */

const name = /^[\p{L}\p{M}\p{N}_](?:[\p{L}\p{M}\p{N}_.-]*[\p{L}\p{M}\p{N}_.])?$/u
const longestName = 253
const scheme = /^[a-z][a-z0-9+.-]*:\/\//i

/**
 * The address without IPv6 brackets, for SSH and sockets. IPv6 addresses are written in their short form (RFC 5952,
 * section 4), so equal addresses are equal texts. Names and IPv4 addresses do not change.
 */
export function bareAddress(text: string): string {
  const bare = withoutBrackets(text)
  const [numbers, zone] = numbersOf(bare) ?? []
  if (numbers === undefined) return bare
  const whole = numbers.join(':')
  const zeros = (run: string): number => run.replaceAll(':', '').length
  const runs = [...whole.matchAll(/(?:^|:)0(?::0)+(?::|$)/g)].map(([run]) => run)
  const [longest = ''] = runs.toSorted((one, other) => zeros(other) - zeros(one))
  const short = longest === '' ? whole : whole.replace(longest, '::')
  return zone === undefined ? short : `${short}%${zone}`
}

/** The address with IPv6 brackets, for URLs and in front of a port. */
export const bracketed = (address: string): string => (address.includes(':') ? `[${address}]` : address)

export function isAddress(text: string): boolean {
  const bare = withoutBrackets(text)
  if (bare.includes(':')) return numbersOf(bare) !== undefined
  if (bare !== text || lookAlikeIn(text) !== undefined) return false
  if (/^\d+(\.\d+){3}$/.test(text)) return text.split('.').every((part) => Number(part) <= 255)
  return text.length <= longestName && name.test(text) && !text.includes('..')
}

/** Also accepts networks and ranges, as firewalls do: `10.0.0.0/8` and `10.0.0.1-10.0.0.9`. */
export function isAddressOrNetwork(text: string): boolean {
  const first = text.replace(/\/\d{1,3}$/, '')
  return isAddress(first) || first.split('-').every(isAddress)
}

/** A normal form for comparison: ignores letter case, a final dot and the notation of IPv6. */
export const normalAddress = (text: string): string => bareAddress(text).toLowerCase().replace(/\.$/, '')

/** Writes the IPv6 addresses in a text of URLs or endpoints in their short form, for comparison. */
export const comparable = (text: string): string =>
  text.replace(/\[[^[\]\s]*:[^[\]\s]*\]/g, (host) => bracketed(bareAddress(host)))

/** True if the address is a loopback address, with or without brackets. */
export const isLoopback = (address: string): boolean =>
  /^(127(\.\d+)+|localhost|::1)$/.test(bareAddress(address))

/** Removes the IPv6 brackets of an address or a network, such as `[fd00::]/8`. */
export const withoutBrackets = (text: string): string => text.replace(/^\[(.*)\](?=\/|$)/, '$1')

/** The eight groups of an IPv6 address and its zone. Undefined for other texts. */
function numbersOf(text: string): readonly [numbers: readonly string[], zone?: string] | undefined {
  const [written = '', zone, ...more] = text.split('%')
  const address = written.toLowerCase()
  const [, head = address, last = ''] = /^(.*:)(\d+\.\d+\.\d+\.\d+)$/.exec(address) ?? []
  const parts = last.split('.').map(Number)
  if (more.length > 0 || zone === '' || parts.some((part) => part > 255)) return undefined
  const [a = 0, b = 0, c = 0, d = 0] = parts
  const whole = last === '' ? address : `${head}${(a * 256 + b).toString(16)}:${(c * 256 + d).toString(16)}`
  const [front = '', back, ...rest] = whole.split('::')
  const groups = [front, back ?? ''].map((side) => (side === '' ? [] : side.split(':')))
  const missing = 8 - groups.flat().length
  if (rest.length > 0 || (back === undefined ? missing !== 0 : missing < 1)) return undefined
  const all = [...(groups[0] ?? []), ...Array<string>(missing).fill('0'), ...(groups[1] ?? [])]
  if (!all.every((group) => /^[0-9a-f]{1,4}$/.test(group))) return undefined
  const numbers = all.map((group) => group.replace(/^0+(?=.)/, ''))
  return zone === undefined ? [numbers] : [numbers, zone]
}

/** Suggests a correction for an invalid address, as a sentence. */
export function addressHint(text: string): string {
  const trimmed = text.replace(/^[\s"'“”„‘’]+|[\s"'“”„‘’]+$/g, '')
  const [, user, authority = ''] = /^(?:([^@/]*)@)?([^/?#]*)/.exec(trimmed.replace(scheme, '')) ?? []
  const [, host = authority, port] = /^(\[.*\]|[^:]*):(\d*)$/.exec(authority) ?? []
  if (!isAddress(host))
    return 'Write a host name such as etcd1.example.com, or an IP address such as 10.0.0.1.'
  return [
    `Write ${host}.`,
    ...(user === undefined ? [] : ['Set the user with ssh.user.']),
    ...(port === undefined ? [] : ['Set ports with ssh.port, etcd.clientPort and etcd.peerPort.']),
  ].join(' ')
}

/** Adds `http://` to an address without a scheme, because the UI of a Temporal server has no TLS by default. */
export const pageUrl = (text: string): string => (scheme.test(text) ? text : `http://${text}`)

/** Reduces an address to `HOST:PORT` or `HOST`, without spaces, scheme and final slash. Undefined if it is invalid. */
export function endpointOf(text: string): string | undefined {
  const authority = text.trim().replace(scheme, '').replace(/\/+$/, '')
  if (isAddress(authority)) return bracketed(bareAddress(authority))
  const [, host = '', port = ''] = /^(\[.*\]|[^:]*):(\d{1,5})$/.exec(authority) ?? []
  return isAddress(host) && Number(port) <= 65_535 ? authority : undefined
}
