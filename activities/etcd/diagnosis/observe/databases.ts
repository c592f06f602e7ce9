import { isCompactedTo } from '../../access/client/hash-at.ts'
import { defaultWorthBytes, isNearQuota, judgeDefragmentation } from '../../quorum/status/fragmentation.ts'
import { hasAlarm, type Inspection } from '../../quorum/status/inspection.ts'
import { quotaIn, readMetrics } from '../../quorum/status/metrics.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'

/** Reads the database size, quota and metrics of every reachable member. */
export async function observeDatabases(scope: ClusterScope, etcd: Inspection) {
  const noSpace = hasAlarm(etcd, 'NOSPACE')
  const answering = etcd.members.filter(({ reachable }) => reachable)
  const seen = await Promise.all(
    answering.map(async (view) => ({ view, read: await readMetrics(scope, view.host) })),
  )
  const databases = seen.map(({ view, read }) => {
    const quotaBytes = view.quotaBytes || quotaIn(read)
    const size = { sizeBytes: view.dbSizeBytes, inUseBytes: view.dbSizeInUseBytes, quotaBytes }
    const { worth } = judgeDefragmentation({ ...size, noSpace }, defaultWorthBytes)
    return { member: view.name, ...size, ...('value' in read && { metrics: read.value }), worth }
  })
  const unread = seen.flatMap(({ view, read }) =>
    'why' in read
      ? `The ${view.quotaBytes > 0 ? 'disk latency' : 'quota and disk latency'} of ${view.name} could not be read from its metrics (${read.why}).`
      : [],
  )
  const unknown = unread.map((text, at) => (at === unread.length - 1 ? `${text} ${exposeMetrics}` : text))
  const isTight = noSpace || databases.some(isNearQuota)
  return { databases, unknown, isCompacted: isTight && (await hasNoHistory(scope, etcd)) }
}

const exposeMetrics =
  'If the client port serves only gRPC, set etcd.metricsUrl in the inventory. Without SSH, k3s and RKE2 need etcd-expose-metrics instead.'

async function hasNoHistory({ context, cluster }: ClusterScope, etcd: Inspection) {
  const host = etcd.byName[etcd.leader]?.host ?? ''
  if (host === '') return false
  const endpoint = context.cluster(cluster.name).endpoint(host)
  return isCompactedTo(endpoint, etcd.revision, { signal: context.signal })
}
