import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { bracketed, normalAddress } from '../../../dsl/util/address.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { Answer } from '../../common/answer.ts'
import { layoutOn } from '../client/look-up.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import { type Listener, type Probed, probePorts } from '../../host/inspect/port-reply.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import type { EtcdError } from '../client/errors.ts'
import { type ProcessFault, findProcessFault } from './process-state.ts'
import { ifAsked, portsOf, reachedBy } from './reached-by.ts'

/** What the hosts can tell about a member that gives Quorate no status. */
export interface SilenceFinding {
  /**
   * - `down`: no etcd runs on its host.
   * - `stalled`: etcd runs, and is seen to serve nobody.
   * - `alive`: etcd answers somebody else, so it may serve.
   * - `unread`: etcd may run on its host, and nothing more is known.
   * - `unseen`: its host does not answer, and no other host gets a reply from it.
   */
  readonly state: 'down' | 'stalled' | 'alive' | 'unread' | 'unseen'
  /** Sentences. */
  readonly why: string
  /** It is stalled, but answers its peers, as after a start without a quorum. */
  readonly waits?: boolean
}

interface SilentMember {
  readonly member: string
  readonly host: string
  readonly failure?: Pick<EtcdError, 'silence'>
}

/** Looks at a silent member from its own host. If that is silent too, looks at it from all other hosts. */
export async function examineSilent(
  context: ActionContext,
  cluster: Cluster,
  seat: SilentMember,
): Promise<SilenceFinding> {
  const { member, host } = seat
  if (!Object.hasOwn(context.inventory.hosts, host))
    return { state: 'unseen', why: `${member} is on no host of the inventory.` }
  const layout = layoutOn(cluster, host)
  const asked = ifAsked(context, host, () => lookFromOwnHost(context.host(host), layout))
  // The others are asked before a silent host times out, so that the timeouts do not add up.
  const answered = await Promise.race([asked, sleep(500, undefined, { ref: false })])
  const fromOthers = answered ? undefined : reachedBy(context, cluster, host)
  const [own, others = []] = await Promise.all([asked, fromOthers])
  if (own) return judgeOwnHost(seat, layout, own)
  if (others.length === 0)
    return { state: 'unseen', why: `${host} does not answer, and no other host gets a reply from ${member}.` }
  return {
    state: 'alive',
    why: `${member} on ${host} accepts connections from ${others.join(', ')}, but neither it nor its host answers this machine. It may still serve the others. Make ${host} reachable, or shut it down; acknowledgeUnreachable is not enough here.`,
  }
}

/** The client port and the peer port of a member, as its own host sees them. */
export interface OwnView extends Probed {
  /** A process has the database open. */
  readonly runs: Answer['is']
  /** Read only if connections to the client port wait. */
  readonly fault?: ProcessFault | undefined
  /** The other addresses on which it listens for peers, and whether one of them replies. */
  readonly elsewhere?: { readonly addresses: readonly string[]; readonly answers: boolean }
}

async function lookFromOwnHost(host: RemoteHost, layout: EtcdLayout): Promise<OwnView> {
  const { address, peerPort } = layout
  const ports = portsOf(layout)
  const [probed, { inPlace }] = await Promise.all([
    probePorts(host, ports),
    readDataDirectories(host, layout),
  ])
  const runs = inPlace?.open ?? 'no'
  if (runs !== 'no' && takesNoConnections(probed, layout.clientPort))
    return { ...probed, runs, fault: await findProcessFault(host, layout.dataDir) }
  const peers = probed.after.filter(({ port }) => port === peerPort)
  const covers = (listener: Listener) => ['0.0.0.0', '::', normalAddress(address)].includes(listener.address)
  const closed = probed.replies.every((reply) => reply === 'closed')
  if (runs === 'no' || !closed || peers.length === 0 || peers.some(covers)) return { ...probed, runs }
  const { replies } = await probePorts(host, peers)
  const answers = replies.some((reply) => reply !== 'closed')
  return { ...probed, runs, elsewhere: { addresses: peers.map((peer) => peer.address), answers } }
}

/** Pure. */
export function judgeOwnHost(
  { member, host, failure }: SilentMember,
  {
    address,
    clientAddress = address,
    clientPort,
  }: Pick<EtcdLayout, 'address' | 'clientAddress' | 'clientPort'>,
  view: OwnView,
): SilenceFinding {
  const { replies, runs, elsewhere } = view
  const [client] = replies
  const who = `${member} on ${host}`
  const port = `its client port ${bracketed(clientAddress)}:${clientPort}`
  const wayOut = 'Make it reachable, or stop it by hand.'
  if (view.fault?.kind === 'full')
    return { state: 'alive', why: `${who} may still serve the clients that it has. ${view.fault.why}` }
  if (client !== 'answers' && takesNoConnections(view, clientPort))
    return {
      state: 'stalled',
      waits: replies[1] === 'answers',
      why: `${who} leaves connections to its client port waiting: it is frozen, or waits for a quorum.`,
    }
  if (client === 'answers' && failure?.silence === 'frozen')
    return {
      state: 'unread',
      why: `${who} runs, but tells not even its own host its status. Stop it by hand if it hangs.`,
    }
  if (client === 'answers' || client === 'accepts')
    return {
      state: 'alive',
      why: `${who} accepts connections on ${port} there, but gives this machine no status. It may still serve the others. ${wayOut}`,
    }
  if (elsewhere) {
    const listens = `${who} listens on ${elsewhere.addresses.join(', ')}`
    return elsewhere.answers
      ? {
          state: 'unread',
          why: `${listens}, but the inventory says ${address}. Correct it, or stop etcd by hand.`,
        }
      : { state: 'stalled', why: `${listens}, which not even its own host reaches.` }
  }
  const closed = replies.every((reply) => reply === 'closed')
  const quiet = replies.every((reply) => reply === 'closed' || reply === 'unknown')
  if (runs === 'no' ? quiet : runs === 'unknown' && closed && view.after.length === 0)
    return { state: 'down', why: `etcd does not run on ${host}.` }
  return {
    state: 'unread',
    why: `${who} may run, but not even its own host gets a reply from ${port}. ${wayOut}`,
  }
}

/**
 * Returns true if the probe's connections still wait in the accept queue, or if that is too full to take them. etcd also
 * takes none until it has joined a quorum after its start. Source: etcd, `serveCtx.serve` in server/embed/serve.go.
 */
function takesNoConnections({ before, after, replies: [client] }: Probed, clientPort: number): boolean {
  const waiting = (listeners: readonly Listener[]): number =>
    listeners.reduce((sum, listener) => sum + (listener.port === clientPort ? listener.waiting : 0), 0)
  const [first, last] = [waiting(before), waiting(after)]
  return client === 'closed' ? first === last && last >= smallestBacklog : last > first
}

/** The default of net.core.somaxconn before Linux 5.4. */
const smallestBacklog = 128
