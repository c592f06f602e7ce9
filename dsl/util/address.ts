import { lookAlikeIn } from './look-alike.ts'

/** Handles user-supplied host names and IP addresses. IPv6 addresses are always accepted with or without brackets. */

const name = /^[\p{L}\p{M}\p{N}_](?:[\p{L}\p{M}\p{N}_.-]*[\p{L}\p{M}\p{N}_.])?$/u
const longestName = 253
const scheme = /^[a-z][a-z0-9+.-]*:\/\//i

/**
 * Returns the address without IPv6 brackets, for SSH and sockets. IPv6 addresses are shortened (RFC 5952, section 4)
 * so that equal addresses compare as equal strings. Names and IPv4 addresses are unchanged.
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

/** Adds brackets to an IPv6 address, for use in a URL or before a port. */
export const bracketed = (address: string): string => (address.includes(':') ? `[${address}]` : address)

export function isAddress(text: string): boolean {
  const bare = withoutBrackets(text)
  if (bare.includes(':')) return numbersOf(bare) !== undefined
  if (bare !== text || lookAlikeIn(text) !== undefined) return false
  if (/^\d+(\.\d+){3}$/.test(text)) return text.split('.').every((part) => Number(part) <= 255)
  return text.length <= longestName && name.test(text) && !text.includes('..')
}

/** True for an address, a network (`10.0.0.0/8`) or a range (`10.0.0.1-10.0.0.9`), as accepted by firewalls. */
export function isAddressOrNetwork(text: string): boolean {
  const first = text.replace(/\/\d{1,3}$/, '')
  return isAddress(first) || first.split('-').every(isAddress)
}

/** Normalizes an address for comparison, ignoring case, a trailing dot and differences in IPv6 notation. */
export const normalAddress = (text: string): string => bareAddress(text).toLowerCase().replace(/\.$/, '')

/** Shortens the IPv6 addresses in a string of URLs or endpoints, for comparison. */
export const comparable = (text: string): string =>
  text.replace(/\[[^[\]\s]*:[^[\]\s]*\]/g, (host) => bracketed(bareAddress(host)))

/** True if the address is a loopback address, with or without brackets. */
export const isLoopback = (address: string): boolean =>
  /^(127(\.\d+)+|localhost|::1)$/.test(bareAddress(address))

/** Removes the IPv6 brackets of an address or a network, such as `[fd00::]/8`. */
export const withoutBrackets = (text: string): string => text.replace(/^\[(.*)\](?=\/|$)/, '$1')

/** Parses an IPv6 address into its eight groups and its zone. Returns undefined for anything else. */
function numbersOf(text: string): readonly [numbers: readonly string[], zone?: string] | undefined {
  if (!text.includes(':')) return undefined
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
  if (!isAddress(host)) return 'Use a host name such as etcd1.example.com or an IP address such as 10.0.0.1.'
  return [
    `Use ${host}.`,
    ...(user === undefined ? [] : ['Set the user with ssh.user.']),
    ...(port === undefined ? [] : ['Set ports with ssh.port, etcd.clientPort and etcd.peerPort.']),
  ].join(' ')
}

/** Adds `http://` to an address without a scheme, because the Temporal UI does not use TLS by default. */
export const pageUrl = (text: string): string => (scheme.test(text) ? text : `http://${text}`)

/** Reduces an address to `HOST:PORT` or `HOST`, removing spaces, scheme and trailing slash. Undefined if invalid. */
export function endpointOf(text: string): string | undefined {
  const authority = text.trim().replace(scheme, '').replace(/\/+$/, '')
  if (isAddress(authority)) return bracketed(bareAddress(authority))
  const [, host = '', port = ''] = /^(\[.*\]|[^:]*):(\d{1,5})$/.exec(authority) ?? []
  return isAddress(host) && Number(port) <= 65_535 ? authority : undefined
}
