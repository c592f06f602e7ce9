import { clientUrl, type Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { MemberView } from '../inspect/inspection.ts'
import { layoutOn } from '../client/look-up.ts'

/**
 * Returns the quota of a member's database in bytes; 0 if unknown. Since 3.6 it is in the member's status; before, only in
 * the metrics on the client port.
 * Source: etcd, `etcd_server_quota_backend_bytes`, 3.4 to 3.7.
 */
export async function readQuotaBytes(
  context: ActionContext,
  cluster: Cluster,
  { host, reachable, quotaBytes }: Pick<MemberView, 'host' | 'reachable' | 'quotaBytes'>,
): Promise<number> {
  if (quotaBytes > 0 || !reachable || host === '') return quotaBytes
  const url = `${clientUrl(layoutOn(cluster, host))}/metrics`
  const metrics = await context
    .cluster(cluster.name)
    .get(host, url, { signal: context.signal })
    .catch(() => '')
  const [, value] = /^etcd_server_quota_backend_bytes (\S+)$/m.exec(metrics) ?? []
  const bytes = Number(value ?? 0)
  return Number.isFinite(bytes) ? Math.round(bytes) : 0
}
