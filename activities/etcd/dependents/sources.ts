import { isLoopback } from '../../../dsl/util/address.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { ifAsked } from '../inspect/reached-by.ts'
import { resolveOnHost } from '../../host/inspect/resolve.ts'

/**
 * Returns the addresses from which the hosts of a cluster connect to its peers. A host with several addresses may use
 * another one than that by which the others reach it. Leaves out hosts that do not answer.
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
  const seen = await Promise.all(Object.keys(etcd).map((name) => ifAsked(context, name, () => ask(name))))
  return [...new Set(seen.flatMap((sources) => sources ?? []))]
}

const script = 'for to; do ip -o route get "$to" 2>/dev/null; done; true'

/** Returns the source addresses in what `ip route get` prints. Pure. Source: ip-route(8), "ip route get". */
export const sourcesIn = (routes: string): readonly string[] =>
  [...routes.matchAll(/ src (\S+)/g)].map(([, source = '']) => source).filter((source) => !isLoopback(source))
