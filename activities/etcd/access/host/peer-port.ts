import { whileListening } from './listener.ts'
import type { EtcdHost } from './etcd-host.ts'
import { type PortState, probePorts } from '../../../host/inspect/ports.ts'
import { attempt } from '../../../common/failure.ts'

/** A host that could not reach a port. */
export interface Blocked {
  readonly peer: string
  readonly state: PortState
}

export const peerPortOf = ({ layout }: EtcdHost) => ({ address: layout.address, port: layout.peerPort })

/** Probes a host's peer port from other hosts and returns those that cannot reach it. */
async function findBlockedPeers(host: EtcdHost, peers: readonly EtcdHost[]): Promise<readonly Blocked[]> {
  const tried = await Promise.all(
    peers.map(async ({ name: peer, remote }) => {
      const [state = 'unknown'] = await probePorts(remote, [peerPortOf(host)])
      return { peer, state }
    }),
  )
  return tried.filter(({ state }) => state !== 'open')
}

/**
 * Runs `findBlockedPeers` against the member on a host. Returns `undefined` if the member is not listening or stops
 * during the test, because a closed port then says nothing about the firewall.
 */
export async function testRunningMember(host: EtcdHost, peers: readonly EtcdHost[]) {
  const listens = async () => (await findBlockedPeers(host, [host])).length === 0
  if (!(await listens())) return undefined
  const blocked = await findBlockedPeers(host, peers)
  return blocked.length === 0 || (await listens()) ? blocked : undefined
}

/** Runs `findBlockedPeers` with a temporary listener, for a host on which etcd is not listening yet. */
export function testPeerPort(host: EtcdHost, peers: readonly EtcdHost[]): Promise<readonly Blocked[]> {
  return whileListening(host, peerPortOf(host), () => findBlockedPeers(host, peers))
}

/** Returns one sentence per host that cannot reach the peer port, or the error if the test itself failed. */
export async function whyUnreached(
  { name, layout }: EtcdHost,
  test: () => Promise<readonly Blocked[]>,
): Promise<readonly string[]> {
  const tested = await attempt(test)
  if ('why' in tested) return [tested.why]
  return tested.value.map(
    ({ peer, state }) =>
      `${peer} cannot reach peer port ${layout.peerPort} on ${name} at ${layout.address}. Open the port in the firewall${state === 'unknown' ? `, or install bash, nc, python3 or perl on ${peer}` : ''}.`,
  )
}
