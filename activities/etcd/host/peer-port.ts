import { whileListening } from '../../host/inspect/listener.ts'
import type { EtcdHost } from './etcd-host.ts'
import { type PortState, probePorts } from '../../host/inspect/ports.ts'
import { attempt } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'

/** A host that did not reach a port. */
export interface Blocked {
  readonly peer: string
  readonly state: PortState
}

export const peerPortOf = ({ layout }: EtcdHost) => ({ address: layout.address, port: layout.peerPort })

/** Tries the peer port of a host from other hosts, and returns those that do not reach it. */
export async function findBlockedPeers(
  host: EtcdHost,
  peers: readonly EtcdHost[],
): Promise<readonly Blocked[]> {
  const tried = await Promise.all(
    peers.map(async ({ name: peer, remote }) => {
      const [state = 'unknown'] = await probePorts(remote, [peerPortOf(host)])
      return { peer, state }
    }),
  )
  return tried.filter(({ state }) => state !== 'open')
}

/** Does `findBlockedPeers` with a temporary listener, for a host on which etcd does not listen yet. */
export function testPeerPort(host: EtcdHost, peers: readonly EtcdHost[]): Promise<readonly Blocked[]> {
  const { name, remote, layout, context } = host
  const listener = { host: remote, at: peerPortOf(host), binDir: layout.binDir }
  return whileListening({ ...listener, key: jobKey(context, name), signal: context.signal }, () =>
    findBlockedPeers(host, peers),
  )
}

/** Returns a sentence for each host that does not reach the peer port of `host`, or for the failure of the test. */
export async function whyUnreached(
  { name, layout }: EtcdHost,
  test: () => Promise<readonly Blocked[]>,
): Promise<readonly string[]> {
  const tested = await attempt(test)
  if ('why' in tested) return [tested.why]
  return tested.value.map(
    ({ peer, state }) =>
      `${peer} does not reach the peer port ${layout.peerPort} of ${name} at ${layout.address}: open it in the firewall${state === 'unknown' ? `, or install bash, nc, python3 or perl on ${peer}` : ''}.`,
  )
}
