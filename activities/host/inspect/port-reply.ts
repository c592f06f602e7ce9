import { bareAddress } from '../../../dsl/util/address.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { type Port } from './ports.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * What happens when a host sends a request to a port. `silent`: the kernel accepts the connection, but no process reacts,
 * as on a frozen host. `accepts`: the host has no program to find out more.
 */
export type PortReply = 'answers' | 'silent' | 'accepts' | 'closed' | 'unknown'

/** A listening socket of a host. */
export interface Listener extends Port {
  /** The connections that the kernel has accepted and the process has not taken yet. */
  readonly waiting: number
}

export interface Probed {
  readonly replies: readonly PortReply[]
  /** The host's own sockets with these port numbers, before and after the requests. Empty without Linux's /proc. */
  readonly before: readonly Listener[]
  readonly after: readonly Listener[]
}

/** Sends a request to some ports from a host, all at once. */
export async function probePorts(host: RemoteHost, ports: readonly Port[]): Promise<Probed> {
  const words = ports.flatMap(({ address, port }) => [address, String(port)])
  const exited = await host.exec({ reads: true, argv: ['sh', '-c', probeScript, 'sh', ...words] })
  if (exited.code !== 0)
    throw new ActionError(`Ports could not be tested from ${host.name}: ${whyFailed(exited)}.`)
  return parseProbe(exited.stdout, ports)
}

/** Pure. */
export function parseProbe(printed: string, ports: readonly Port[]): Probed {
  const lines = printed.split('\n').map((line) => line.split(' '))
  const listeners = (when: string) =>
    lines.flatMap(([first, address = '', port = '', waiting = '']) =>
      first === when
        ? [{ address: addressOf(address), port: parseInt(port, 16), waiting: parseInt(waiting, 16) }]
        : [],
    )
  const replyAt = (at: number) => lines.find(([first]) => first === String(at))?.[1]
  return {
    replies: ports.map((_, at) => replies.find((reply) => reply === replyAt(at)) ?? 'unknown'),
    before: listeners('before'),
    after: listeners('after'),
  }
}

const replies = ['answers', 'silent', 'accepts', 'closed'] as const

/** /proc prints an address as 32-bit words in the byte order of the machine, which is taken to be little-endian. */
function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex').swap32()
  return bytes.length === 4
    ? bytes.join('.')
    : bareAddress(bytes.toString('hex').replace(/.{4}(?=.)/g, '$&:'))
}

const probeScript = shellScript('host/inspect/port-reply.sh')
