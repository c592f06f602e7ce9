import { setTimeout as sleep } from 'node:timers/promises'
import { bracketed, normalAddress } from '../../../../dsl/util/address.ts'
import type { Answer } from '../../../common/answer.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { readDataDirectories } from '../../access/host/data-directories.ts'
import { type Listener, type Probed, queryPorts } from '../../../host/inspect/port-reply.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import type { EtcdError } from '../../access/client/errors.ts'
import { type ProcessFault, findProcessFault } from './process-state.ts'
import { queryIfReachable, findHostsThatReach } from './reached-by.ts'
import { etcdPorts, type ClusterScope } from '../../access/host/etcd-host.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'
import { lacksLogin } from '../../access/client/pool.ts'

/** The hosts' observations of a member that does not return its status to Quorate. */
export interface SilenceFinding {
  /**
   * - `down`: etcd is not running on its host.
   * - `stalled`: etcd is running but is known not to be serving any clients.
   * - `alive`: etcd responds to another host, so it may be serving.
   * - `unread`: etcd may be running on its host, but nothing more is known.
   * - `unseen`: its host is unreachable, and no other host gets a reply from the member.
   */
  readonly state: 'down' | 'stalled' | 'alive' | 'unread' | 'unseen'
  /** The explanation, in full sentences. */
  readonly why: string
  /** True if the member is stalled but responds to its peers, as happens after it starts without quorum. */
  readonly waits?: boolean
}

interface SilentMember {
  readonly member: string
  readonly host: string
  readonly failure?: Pick<EtcdError, 'silence'>
}

/** Checks an unresponsive member from its own host or, if that host is unreachable, from all other hosts. */
export async function examineSilent(
  { context, cluster }: ClusterScope,
  seat: SilentMember,
): Promise<SilenceFinding> {
  const { member, host } = seat
  if (!Object.hasOwn(context.inventory.hosts, host))
    return { state: 'unseen', why: `${member} is not on any host in the inventory.` }
  if (lacksLogin(cluster, host)) return { state: 'unseen', why: `${member} does not respond to the worker.` }
  const layout = layoutOn(cluster, host)
  const asked = queryIfReachable(context, host, () => lookFromOwnHost(context.host(host), layout))
  // Start querying the other hosts before an unresponsive host times out, so that the timeouts do not add up.
  const answered = await Promise.race([asked, sleep(500, undefined, { ref: false })])
  const fromOthers = answered ? undefined : findHostsThatReach(context, cluster, host)
  const [own, others = []] = await Promise.all([asked, fromOthers])
  if (own) return judgeOwnHost(seat, layout, own)
  if (others.length === 0)
    return { state: 'unseen', why: `${host} is unreachable, and no other host gets a reply from ${member}.` }
  return {
    state: 'alive',
    why: `${member} on ${host} accepts connections from ${others.join(', ')}, but neither it nor its host responds to this machine. It may still be serving other clients. Make ${host} reachable or shut it down; acknowledgeUnreachable is not sufficient in this case.`,
  }
}

/** A member's client and peer ports, as seen from its own host. */
export interface OwnView extends Probed {
  /** Whether a process has the database open. */
  readonly runs: Answer['is']
  /** Only checked if connections to the client port are queueing. */
  readonly fault?: ProcessFault | undefined
  /** The member's other peer listen addresses, and whether any of them replies. */
  readonly elsewhere?: { readonly addresses: readonly string[]; readonly answers: boolean }
}

async function lookFromOwnHost(host: RemoteHost, layout: EtcdLayout): Promise<OwnView> {
  const { address, peerPort } = layout
  const ports = etcdPorts(layout)
  const [probed, { inPlace }] = await Promise.all([
    queryPorts(host, ports),
    readDataDirectories(host, layout),
  ])
  const runs = inPlace?.open ?? 'no'
  if (runs !== 'no' && takesNoConnections(probed, layout.clientPort))
    return { ...probed, runs, fault: await findProcessFault(host, layout.dataDir) }
  const peers = probed.after.filter(({ port }) => port === peerPort)
  const covers = (listener: Listener) => ['0.0.0.0', '::', normalAddress(address)].includes(listener.address)
  const closed = probed.replies.every((reply) => reply === 'closed')
  if (runs === 'no' || !closed || peers.length === 0 || peers.some(covers)) return { ...probed, runs }
  const { replies } = await queryPorts(host, peers)
  const answers = replies.some((reply) => reply !== 'closed')
  return { ...probed, runs, elsewhere: { addresses: peers.map((peer) => peer.address), answers } }
}

export function judgeOwnHost(
  { member, host, failure }: SilentMember,
  layout: Pick<EtcdLayout, 'address' | 'clientAddress' | 'clientPort'>,
  view: OwnView,
): SilenceFinding {
  const { address, clientAddress = address, clientPort } = layout
  const { replies, runs, elsewhere } = view
  const [client] = replies
  const who = `${member} on ${host}`
  const port = `its client port ${bracketed(clientAddress)}:${clientPort}`
  const wayOut = 'Make it reachable or stop it manually.'
  if (view.fault?.kind === 'full')
    return { state: 'alive', why: `${who} may still be serving its existing clients. ${view.fault.why}` }
  if (client !== 'answers' && takesNoConnections(view, clientPort))
    return {
      state: 'stalled',
      waits: replies[1] === 'answers',
      why: `${who} is not accepting connections on its client port: it is either frozen or waiting for quorum.`,
    }
  if (client === 'answers' && failure?.silence === 'frozen')
    return {
      state: 'unread',
      why: `${who} is running but does not report its status, even to its own host. If it is hung, stop it manually.`,
    }
  if (client === 'answers' || client === 'accepts')
    return {
      state: 'alive',
      why: `${who} accepts local connections on ${port} but does not report its status to this machine. It may still be serving other clients. ${wayOut}`,
    }
  if (elsewhere) {
    const listens = `${who} is listening on ${elsewhere.addresses.join(', ')}`
    return elsewhere.answers
      ? {
          state: 'unread',
          why: `${listens}, but the inventory specifies ${address}. Correct the inventory or stop etcd manually.`,
        }
      : { state: 'stalled', why: `${listens}, which is unreachable even from its own host.` }
  }
  const closed = replies.every((reply) => reply === 'closed')
  const quiet = replies.every((reply) => reply === 'closed' || reply === 'unknown')
  if (runs === 'no' ? quiet : runs === 'unknown' && closed && view.after.length === 0)
    return { state: 'down', why: `etcd is not running on ${host}.` }
  return {
    state: 'unread',
    why: `${who} may be running, but ${port} does not respond, even from its own host. ${wayOut}`,
  }
}

/**
 * Returns true if the probe's connections are still in the accept queue, or the queue is full. This also happens after
 * a start, because etcd accepts no connections until it has joined a quorum. Source: etcd, `serveCtx.serve` in
 * server/embed/serve.go.
 */
function takesNoConnections({ before, after, replies: [client] }: Probed, clientPort: number): boolean {
  const waiting = (listeners: readonly Listener[]): number =>
    listeners.reduce((sum, listener) => sum + (listener.port === clientPort ? listener.waiting : 0), 0)
  const [first, last] = [waiting(before), waiting(after)]
  return client === 'closed' ? first === last && last >= smallestBacklog : last > first
}

/** The default of net.core.somaxconn before Linux 5.4. */
const smallestBacklog = 128
