import { bareAddress } from '../../../dsl/util/address.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { type Port, portState } from './ports.ts'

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

/**
 * Any reaction to the request counts, also the closed connection with which TLS rejects it. In /proc/net/tcp, state 0A is
 * LISTEN, and the second queue of such a socket is its accept queue. Source: Linux, `get_tcp4_sock` in net/ipv4/tcp_ipv4.c.
 */
const probeScript = String.raw`${portState}
port_reply() {
  state=$(port_state "$1" "$2")
  [ "$state" = open ] || { echo "$state"; return; }
  command -v bash >/dev/null 2>&1 || { echo accepts; return; }
  bash -c 'exec 3<>"/dev/tcp/$0/$1" || exit 9
    printf "GET / HTTP/1.0\r\nAccept: */*\r\n\r\n" >&3
    read -r -t 3 -n 1 _ <&3; [ "$?" -le 128 ] || exit 8' "$1" "$2" </dev/null >/dev/null 2>&1
  case $? in 8) echo silent ;; 9) echo closed ;; *) echo answers ;; esac
}
listeners() {
  for table in /proc/net/tcp /proc/net/tcp6; do
    [ ! -r "$table" ] || awk -v when="$1" -v wanted="$wanted" '$4 == "0A" {
      split($2, place, ":"); split($5, queues, ":")
      if (index(wanted, " " place[2] " ")) print when, place[1], place[2], queues[2]
    }' "$table"
  done
}
numbers() { while [ "$#" -gt 0 ]; do printf ' %04X ' "$2"; shift 2; done; }
wanted=$(numbers "$@")
listeners before
at=0
while [ "$#" -gt 0 ]; do
  echo "$at $(port_reply "$1" "$2")" &
  at=$((at + 1)); shift 2
done
wait
listeners after
exit 0
`
