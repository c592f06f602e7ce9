import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { MemberView } from './inspection.ts'
import type { ClusterScope } from '../host/etcd-host.ts'

/** A member's metric samples, keyed by name and labels in Prometheus format. */
export type MemberMetrics = Readonly<Record<string, number>>

/** Returns a member's server and disk metrics. The result is empty if they are not served on its client port. */
export async function readMetrics({ context, cluster }: ClusterScope, host: string): Promise<MemberMetrics> {
  const page = await readMetricsPage(context, cluster.name, host)
  const samples = [...page.matchAll(/^(etcd_(?:server|disk)_\S+) (\S+)$/gm)]
  return Object.fromEntries(samples.map(([, sample = '', value]) => [sample, Number(value)]))
}

/** Returns "" if the member does not respond. */
export function readMetricsPage(context: ActionContext, cluster: string, host: string): Promise<string> {
  const etcd = context.cluster(cluster)
  return etcd.get(host, `${etcd.endpoint(host).url}/metrics`, { signal: context.signal }).catch(() => '')
}

/** Returns the quota in bytes, or 0 if unknown. Source: etcd 3.4 to 3.7, server/storage/metrics.go. */
export const quotaIn = (metrics: MemberMetrics): number =>
  Math.round(metrics['etcd_server_quota_backend_bytes'] || 0)

/** Returns a member's database quota in bytes, or 0 if unknown. The status response includes it only since 3.6. */
export async function readQuotaBytes(
  context: ActionContext,
  cluster: Cluster,
  { host, reachable, quotaBytes }: Pick<MemberView, 'host' | 'reachable' | 'quotaBytes'>,
): Promise<number> {
  return quotaBytes > 0 || !reachable ? quotaBytes : quotaIn(await readMetrics({ context, cluster }, host))
}

/** Returns the members with the size and quota of their databases. */
export const withQuotas = ({ context, cluster }: ClusterScope, members: readonly MemberView[]) =>
  Promise.all(
    members.map(async (view) => ({
      ...view,
      sizeBytes: view.dbSizeBytes,
      quotaBytes: await readQuotaBytes(context, cluster, view),
    })),
  )
