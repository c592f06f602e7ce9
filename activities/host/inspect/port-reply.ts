import { bareAddress } from '../../../dsl/util/address.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { addressInProc, type Port } from './ports.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * The result of sending a request from a host to a port. `silent`: the kernel accepts the connection but no process
 * responds, as on a frozen host. `accepts`: the port is open, but the host has no tool to probe it further.
 */
export type PortReply = 'answers' | 'silent' | 'accepts' | 'closed' | 'unknown'

/** A listening socket on a host. */
export interface Listener extends Port {
  /** The number of connections in the accept queue, which the process has not accepted yet. */
  readonly waiting: number
}

export interface Probed {
  readonly replies: readonly PortReply[]
  /** The host's own sockets on these port numbers, before and after the requests. Empty without Linux's /proc. */
  readonly before: readonly Listener[]
  readonly after: readonly Listener[]
}

/** Sends a request from a host to the given ports in parallel. */
export async function queryPorts(host: RemoteHost, ports: readonly Port[]): Promise<Probed> {
  const words = ports.flatMap(({ address, port }) => [address, String(port)])
  const exited = await host.exec({ reads: true, argv: ['sh', '-c', probeScript, 'sh', ...words] })
  if (exited.code !== 0)
    throw new ActionError(`Could not test ports from ${host.name}: ${whyFailed(exited)}.`)
  return parseProbe(exited.stdout, ports)
}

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

const addressOf = (hex: string): string => bareAddress(addressInProc(hex))

const probeScript = shellScript('host/inspect/port-reply.sh')
