import { isCompactedTo } from '../client/hash-at.ts'
import { defaultWorthBytes, isNearQuota, judgeDefragmentation } from '../inspect/fragmentation.ts'
import { hasAlarm, type Inspection } from '../inspect/inspection.ts'
import { quotaIn, readMetrics } from '../inspect/metrics.ts'
import type { ClusterScope } from '../host/etcd-host.ts'

/** Reads the database size, quota and metrics of every reachable member. */
export async function observeDatabases(scope: ClusterScope, etcd: Inspection) {
  const noSpace = hasAlarm(etcd, 'NOSPACE')
  const answering = etcd.members.filter(({ reachable }) => reachable)
  const databases = await Promise.all(
    answering.map(async (view) => {
      const metrics = await readMetrics(scope, view.host)
      const quotaBytes = view.quotaBytes || quotaIn(metrics)
      const size = { sizeBytes: view.dbSizeBytes, inUseBytes: view.dbSizeInUseBytes, quotaBytes }
      const { worth } = judgeDefragmentation({ ...size, noSpace }, defaultWorthBytes)
      return { member: view.name, ...size, metrics, worth }
    }),
  )
  const isTight = noSpace || databases.some(isNearQuota)
  return { databases, isCompacted: isTight && (await hasNoHistory(scope, etcd)) }
}

async function hasNoHistory({ context, cluster }: ClusterScope, etcd: Inspection) {
  const host = etcd.byName[etcd.leader]?.host ?? ''
  if (host === '') return false
  const endpoint = context.cluster(cluster.name).endpoint(host)
  return isCompactedTo(endpoint, etcd.revision, { signal: context.signal })
}
