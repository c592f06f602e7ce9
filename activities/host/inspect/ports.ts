import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

export type PortState = 'open' | 'closed' | 'unknown'

export interface Port {
  readonly address: string
  readonly port: number
}

/** Tries to connect from a host to the given ports. Returns `unknown` if the host has no suitable tool. */
export async function probePorts(host: RemoteHost, ports: readonly Port[]): Promise<readonly PortState[]> {
  if (ports.length === 0) return []
  const words = ports.flatMap(({ address, port }) => [address, String(port)])
  const exited = await host.exec({ reads: true, argv: ['sh', '-c', script, 'sh', ...words] })
  const states = exited.stdout.trim().split('\n')
  if (exited.code !== 0 || states.length !== ports.length)
    throw new ActionError(`Could not test ports from ${host.name}: ${whyFailed(exited)}.`)
  return states.map((state) => (state === 'open' || state === 'closed' ? state : 'unknown'))
}

/**
 * Parses an address in the notation of `/proc/net/tcp`: `0100007F` is 127.0.0.1. Keeps all eight groups of an IPv6
 * address. Source: Linux, `get_tcp4_sock` and `get_tcp6_sock`, which print 32-bit words in the byte order of the
 * machine. That order is assumed to be little-endian.
 */
export function addressInProc(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32()
  if (bytes.length === 4) return bytes.join('.')
  const groups = bytes.toString('hex').match(/.{4}/g) ?? []
  return groups.map((group) => Number.parseInt(group, 16).toString(16)).join(':')
}

const portState = shellScript('host/inspect/port-state.sh')

/** Tests all ports in parallel, because each unresponsive port costs a full timeout. */
const script = `${portState}
{ while [ "$#" -gt 0 ]; do echo "$# $(port_state "$1" "$2")" & shift 2; done; wait; } | sort -rn | cut -d ' ' -f 2
`
