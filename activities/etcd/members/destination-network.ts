import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { attempt } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { whileListening } from '../../host/inspect/listener.ts'
import { type Port, probePorts } from '../../host/inspect/ports.ts'
import type { Destination } from './judge-destination.ts'

/** Tries the peer ports of all other members from the new host, and its peer port from their hosts. */
export async function checkConnections(
  cluster: Cluster,
  { to, peers }: { readonly to: string; readonly peers: readonly string[] },
  listener: 'test' | 'old member' | 'none',
  context: ActionContext,
): Promise<Destination['ways']> {
  const ports = peers.map((peer) => ({
    address: layoutOn(cluster, peer).address,
    port: layoutOn(cluster, peer).peerPort,
  }))
  const out = await probePorts(context.host(to), ports)
  const look = listener === 'test' ? connectionsBack : connectionsToOldMember
  const back = listener === 'none' ? undefined : await look(peers, to, layoutOn(cluster, to), context)
  return {
    out: peers.map((peer, index) => ({ peer, state: out[index] ?? 'unknown' })),
    ...back,
  }
}

async function connectionsBack(
  peers: readonly string[],
  to: string,
  there: EtcdLayout,
  context: ActionContext,
) {
  const at = { address: there.address, port: there.peerPort }
  const { signal } = context
  const listening = { host: context.host(to), at, binDir: there.binDir, key: jobKey(context), signal }
  const tried = await attempt(() => whileListening(listening, () => connectionsTo(at, peers, context)))
  return 'why' in tried ? { cannotListen: tried.why } : { back: tried.value }
}

/** A member that is down shows nothing. Its removal costs the quorum nothing either, and the test follows it. */
async function connectionsToOldMember(
  peers: readonly string[],
  to: string,
  there: EtcdLayout,
  context: ActionContext,
) {
  const at = { address: there.address, port: there.peerPort }
  const listens = async () => (await probePorts(context.host(to), [at]))[0] === 'open'
  if (!(await listens())) return undefined
  const back = await connectionsTo(at, peers, context)
  return (await listens()) ? { back } : undefined
}

const connectionsTo = (at: Port, peers: readonly string[], context: ActionContext) =>
  Promise.all(
    peers.map(async (peer) => {
      const [state = 'unknown'] = await probePorts(context.host(peer), [at])
      return { peer, state }
    }),
  )
