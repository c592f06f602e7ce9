import { isLoopback } from '../../../../dsl/util/address.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { queryIfReachable } from '../../quorum/status/reached-by.ts'
import { resolveOnHost } from '../../../host/inspect/resolve.ts'

/**
 * Returns the source addresses that a cluster's hosts use to connect to their peers. A host with several addresses may
 * connect from a different address than the one used to reach it. Skips unreachable hosts.
 */
export async function readSources(
  { etcd }: Cluster,
  peers: readonly string[],
  context: ActionContext,
): Promise<readonly string[]> {
  const ask = async (name: string) => {
    const host = context.host(name)
    const argv = ['sh', '-c', script, 'sh', ...(await resolveOnHost(host, peers))]
    return sourcesIn((await host.exec({ reads: true, argv })).stdout)
  }
  const seen = await Promise.all(
    Object.keys(etcd).map((name) => queryIfReachable(context, name, () => ask(name))),
  )
  return [...new Set(seen.flatMap((sources) => sources ?? []))]
}

const script = 'for to; do ip -o route get "$to" 2>/dev/null; done; true'

/** Extracts the source addresses from the output of `ip route get`. Source: ip-route(8), "ip route get". */
export const sourcesIn = (routes: string): readonly string[] =>
  [...routes.matchAll(/ src (\S+)/g)].map(([, source = '']) => source).filter((source) => !isLoopback(source))
