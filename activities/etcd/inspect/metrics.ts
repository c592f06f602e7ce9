import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { MemberView } from './inspection.ts'

/** The samples of a member by their name and labels, as Prometheus writes them. */
export type MemberMetrics = Readonly<Record<string, number>>

/** Returns a member's metrics about its server and its disk; none if it does not serve them on its client port. */
export async function readMetrics(
  context: ActionContext,
  { name }: Cluster,
  host: string,
): Promise<MemberMetrics> {
  const etcd = context.cluster(name)
  const page = await etcd
    .get(host, `${etcd.endpoint(host).url}/metrics`, { signal: context.signal })
    .catch(() => '')
  const samples = [...page.matchAll(/^(etcd_(?:server|disk)_\S+) (\S+)$/gm)]
  return Object.fromEntries(samples.map(([, sample = '', value]) => [sample, Number(value)]))
}

/** 0 if unknown. Source: etcd 3.4 to 3.7, server/storage/metrics.go. */
export const quotaIn = (metrics: MemberMetrics): number =>
  Math.round(metrics['etcd_server_quota_backend_bytes'] || 0)

/** Returns the quota of a member's database in bytes; 0 if unknown. Its status has it only since 3.6. */
export async function readQuotaBytes(
  context: ActionContext,
  cluster: Cluster,
  { host, reachable, quotaBytes }: Pick<MemberView, 'host' | 'reachable' | 'quotaBytes'>,
): Promise<number> {
  return quotaBytes > 0 || !reachable ? quotaBytes : quotaIn(await readMetrics(context, cluster, host))
}
