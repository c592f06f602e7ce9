import { BlockList, isIP, isIPv6 } from 'node:net'
import { InputError } from '../failure.ts'

/** Decides whether actions are allowed to connect to an address. */
export interface Allowed {
  /** True if the name is allowed regardless of what it resolves to. `name` is a host name or an IP address. */
  name(name: string): boolean
  address(address: string): boolean
  /** True if names that this machine cannot resolve are allowed through a proxy. */
  readonly unresolved: boolean
}

/**
 * Parses `QUORATE_HTTP`: a space-separated list of host names (`*.example.org` matches all subdomains), IP addresses
 * and networks. If the variable is unset, all addresses are allowed except local ones and cloud metadata endpoints.
 * Throws `InputError`.
 */
export function allowedAddresses(setting: string | undefined): Allowed {
  const words = (setting ?? '').split(/\s+/).filter((word) => word !== '')
  if (words.length === 0)
    return { name: () => false, address: (address) => !contains(own, address), unresolved: true }
  const list = new BlockList()
  const names = words.filter((word) => !added(list, word))
  const wrong = names.find((name) => !/^(\*\.)?[a-z0-9_-]+(\.[a-z0-9_-]+)*\.?$/i.test(name))
  if (wrong !== undefined)
    throw new InputError(
      `QUORATE_HTTP contains the invalid entry "${wrong}". Use host names, IP addresses or networks, such as "*.example.org 10.0.0.0/8".`,
    )
  return {
    name: (name) => names.some((pattern) => matches(pattern.toLowerCase(), name.toLowerCase())),
    address: (address) => contains(list, address),
    unresolved: false,
  }
}

function added(list: BlockList, word: string): boolean {
  const [address = '', bits, ...rest] = word.split('/')
  const family = isIP(address)
  if (family === 0 || rest.length > 0) return false
  const most = family === 6 ? 128 : 32
  if (bits !== undefined && !(/^\d+$/.test(bits) && Number(bits) <= most)) return false
  list.addSubnet(address, bits === undefined ? most : Number(bits), family === 6 ? 'ipv6' : 'ipv4')
  return true
}

const matches = (pattern: string, name: string): boolean =>
  pattern.startsWith('*.') ? name.endsWith(pattern.slice(1)) : name === pattern

/** `BlockList` also matches IPv4-mapped IPv6 addresses (`::ffff:127.0.0.1`). */
const contains = (list: BlockList, address: string): boolean =>
  list.check(address, isIPv6(address) ? 'ipv6' : 'ipv4')

const own = new BlockList()
for (const network of [
  ...['0.0.0.0/8', '127.0.0.0/8', '::/127', '169.254.0.0/16', 'fe80::/10'],
  '64:ff9b::a9fe:0/112', // 169.254.0.0/16 through NAT64: RFC 6052
  // Instance metadata services, as listed in each cloud provider's documentation.
  'fd00:ec2::/32', // AWS
  'fd20:ce::254', // Google
  '168.63.129.16', // Azure
  '100.100.100.200', // Alibaba
  ...['192.0.0.192', 'fd00:c1::a9fe:a9fe'], // Oracle
  'fd00:a9fe:a9fe::1', // Akamai
  'fd00:42::42', // Scaleway
])
  added(own, network)
