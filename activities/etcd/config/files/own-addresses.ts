import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { isLoopback } from '../../../../dsl/util/address.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'

/** Resolves a name to the host's own addresses: at most one IPv4 and one IPv6 address. */
export async function readOwnAddresses(host: RemoteHost, name: string): Promise<readonly string[]> {
  if (isIP(name) !== 0) return [name]
  const known = await lookup(name, { all: true }).catch(() => [])
  const argv = ['sh', '-c', script, 'sh', name, ...known.map(({ address }) => address)]
  const { stdout } = await host.exec({ reads: true, argv })
  const found = stdout.split('\n')
  const first = (family: number) => found.find((address) => isIP(address) === family)
  return [first(4), first(6)].filter((address) => address !== undefined)
}

/** Returns true if `name` is, or resolves to, one of the host's addresses. `main` is the host's known address. */
export async function isOwnAddress(host: RemoteHost, name: string, main: string): Promise<boolean> {
  if (isLoopback(name)) return isLoopback(main)
  if (isIP(name) === 0) return (await readOwnAddresses(host, name)).length > 0
  return (await host.exec({ reads: true, argv: ['sh', '-c', script, 'sh', name, name] })).stdout !== ''
}

/**
 * Arguments: the name, and the addresses that the worker resolves it to. Skips loopback and link-local addresses
 * (`fe80::…`), because other hosts cannot use them.
 */
const script = String.raw`
name=$1; shift
mine=$({ ip -o address || ifconfig -a; } 2>/dev/null | tr ' /' '\n\n')
for address in "$@" $(getent ahosts "$name" 2>/dev/null | sed 's/ .*//'); do
  case $address in 127.* | ::1 | fe80:*) continue ;; esac
  printf '%s\n' "$mine" | grep -xF "$address" | head -n 1
done
exit 0
`
