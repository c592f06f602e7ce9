import { isIP } from 'node:net'
import { isLoopback } from '../../../../dsl/util/address.ts'
import { attempt } from '../../../common/failure.ts'
import { type Port, probePorts } from '../../../host/inspect/ports.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { urlParts } from '../../access/client/way.ts'
import type { NetworkPath, Observation, ObservedHost } from './observation.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { shellScript } from '../../../common/shell-script.ts'

type Target = Port & { readonly to: string }

/**
 * Tests each member's peer URL from every host. If only the member's own host can connect, a firewall is blocking the
 * port. Each host's tests start as soon as that host has been observed, so that timeouts for a dead host do not add up.
 */
export async function observeNetwork(
  { context, cluster }: ClusterScope,
  etcd: Observation['etcd'],
  hosts: ReadonlyMap<string, Promise<ObservedHost>>,
): Promise<{ readonly ways: readonly NetworkPath[]; readonly unknown: readonly string[] }> {
  const targetsOf = async ([member, to]: readonly [string, string]): Promise<Target[]> => {
    const { peerHost = '', peerUrls = [] } = etcd.byName[member] ?? {}
    const { address, peerPort: port } = layoutOn(cluster, to)
    // A member that is being moved has another host's URL. A single-member cluster may use etcd's default URL.
    const own = ['', to].includes(peerHost) ? peerUrls : []
    const used = (peerUrls.length === 0 ? ((await hosts.get(to))?.advertised ?? []) : own)
      .filter((url) => URL.canParse(url))
      .map(urlParts)
      .filter((url) => url.address === address || !isLoopback(url.address))
    return used.length > 0 ? used.map((url) => ({ ...url, to })) : [{ to, address, port }]
  }
  const targets = (await Promise.all(Object.entries(cluster.members).map(targetsOf))).flat()
  const isAiling = (host: string) =>
    etcd.members.some((one) => one.host === host && one.reachable && !one.healthy)
  const all = await Promise.all(
    [...hosts.values()].map(async (observed) => {
      const { host, reachable, leftOut } = await observed
      if (!reachable || leftOut) return { ways: [], unknown: [] }
      const suspects = targets.filter(({ to }) => to !== host && (isAiling(to) || isAiling(host)))
      const tested = await attempt(() => testFrom(context.host(host), targets, suspects))
      return 'why' in tested
        ? { ways: [], unknown: [`Could not check the network on ${host}: ${tested.why}`] }
        : { ways: tested.value, unknown: [] }
    }),
  )
  return { ways: all.flatMap(({ ways }) => ways), unknown: all.flatMap(({ unknown }) => unknown) }
}

/** Tests `suspects` with large packets too, which Raft needs for entries but not for heartbeats. */
async function testFrom(
  host: RemoteHost,
  targets: readonly Target[],
  suspects: readonly Target[],
): Promise<readonly NetworkPath[]> {
  const states = await probePorts(host, targets)
  const tested = targets.map((target, at) => ({ ...target, state: states[at] ?? 'unknown' }))
  const names = tested.filter(({ state, address }) => state === 'closed' && isIP(address) === 0)
  const argv = ['sh', '-c', unresolvedScript, 'names', ...names.map(({ address }) => address)]
  const unresolved = names.length === 0 ? [] : (await host.exec({ reads: true, argv })).stdout.split('\n')
  const stalled = await findStalledPorts(
    host,
    suspects.filter((one) => states[targets.indexOf(one)] === 'open'),
  )
  return [...new Set(targets.map(({ to }) => to))].flatMap((to) => {
    const urls = tested.filter((each) => each.to === to)
    const best = urls.find(({ state }) => state === 'open') ?? urls[0]
    if (!best) return []
    const { address, port, state } = best
    return {
      from: host.name,
      to,
      address,
      state,
      unresolved: unresolved.includes(address),
      ...(stalled.includes(`${address} ${port}`) && { dropsLarge: true as const }),
    }
  })
}

/** Returns the ports that do not answer a large request, as `ADDRESS PORT`. */
export async function findStalledPorts(host: RemoteHost, ports: readonly Port[]): Promise<readonly string[]> {
  const words = ports.flatMap(({ address, port }) => [address, String(port)])
  const large = { reads: true, argv: ['sh', '-c', largeScript, 'large', ...words] } as const
  return words.length === 0 ? [] : (await host.exec(large)).stdout.split('\n')
}

const largeScript = shellScript('etcd/diagnosis/observe/large-packets.sh')

/** Source: getent(1), which exits with 2 if the key is not found. */
const unresolvedScript =
  'for name; do getent hosts "$name" >/dev/null 2>&1; [ $? != 2 ] || echo "$name"; done'
