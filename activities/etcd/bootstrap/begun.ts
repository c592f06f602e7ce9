import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { onEveryHost } from '../../common/on-every-host.ts'

/** Returns the path of the file that a run creates on a host just before it starts etcd there for the first time. */
export function begunMark(
  { workDir }: { readonly workDir: string },
  cluster: string,
  { run }: ActionContext,
): string {
  return `${workDir}/new-${cluster}-${run.key}`
}

/** Returns true if this run has begun to start etcd on a host. */
export async function hasBegun(context: ActionContext, cluster: string, name: string): Promise<boolean> {
  const host = context.host(name)
  const { code } = await host.exec({
    reads: true,
    argv: ['test', '-e', begunMark(host, cluster, context)],
    privileged: true,
  })
  return code === 0
}

/** Returns the hosts on which this run has begun to start etcd. */
export async function findBegunHosts(cluster: Cluster, context: ActionContext): Promise<readonly string[]> {
  const begun = await onEveryHost(cluster, async (host) =>
    (await hasBegun(context, cluster.name, host)) ? [host] : [],
  )
  return begun.flat()
}
