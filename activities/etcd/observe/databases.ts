import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { failureOf } from '../client/errors.ts'
import { defaultWorthBytes, isNearQuota, judgeDefragmentation } from '../inspect/fragmentation.ts'
import { hasAlarm, type Inspection } from '../inspect/inspection.ts'
import { quotaIn, readMetrics } from '../inspect/metrics.ts'
import type { Observation } from './observation.ts'

/** Reads the database size, quota and metrics of every reachable member. */
export async function observeDatabases(
  context: ActionContext,
  cluster: Cluster,
  etcd: Inspection,
): Promise<Pick<Observation, 'databases' | 'isCompacted'>> {
  const noSpace = hasAlarm(etcd, 'NOSPACE')
  const answering = etcd.members.filter(({ reachable }) => reachable)
  const databases = await Promise.all(
    answering.map(
      async ({ name: member, host, dbSizeBytes: sizeBytes, dbSizeInUseBytes: inUseBytes, ...view }) => {
        const metrics = await readMetrics(context, cluster, host)
        const size = { sizeBytes, inUseBytes, quotaBytes: view.quotaBytes || quotaIn(metrics) }
        return {
          member,
          ...size,
          metrics,
          worth: judgeDefragmentation({ ...size, noSpace }, defaultWorthBytes).worth,
        }
      },
    ),
  )
  const isTight = noSpace || databases.some(isNearQuota)
  return { databases, isCompacted: isTight && (await hasNoHistory(context, cluster.name, etcd)) }
}

async function hasNoHistory({ cluster, signal }: ActionContext, name: string, etcd: Inspection) {
  const host = etcd.byName[etcd.leader]?.host ?? ''
  if (host === '' || etcd.revision < 2) return false
  const endpoint = cluster(name).endpoint(host)
  const failure = await failureOf(endpoint.key(Buffer.from('quorate'), etcd.revision - 1, { signal }))
  return failure?.code === 'compacted'
}
