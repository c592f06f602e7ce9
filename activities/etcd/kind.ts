import { membersIn } from '../../dsl/inventory/member-status.ts'
import type { ClusterKind } from '../engine/action/kind.ts'
import { guardDisruption, guardDataCopy } from './quorum/guards/guard.ts'
import { guardQuorumLost } from './quorum/guards/quorum-lost.ts'
import { readClusterSnapshot } from './quorum/status/fingerprint.ts'
import { inspectCluster } from './quorum/status/inspect.ts'
import type { Inspection } from './quorum/status/inspection.ts'
import { observeWithHistory } from './diagnosis/report/survey.ts'
import { diagnose } from './diagnosis/rules/diagnose.ts'
import { askingEachHostOnce } from './diagnosis/observe/observe.ts'
import { sshLine } from './diagnosis/report/ssh-line.ts'

/** The built-in cluster kind. */
export const etcdKind: ClusterKind = {
  guardDisruption,
  guardDataCopy,
  guardQuorumLost,
  snapshot: readClusterSnapshot,
  async diagnose(context, cluster, hash) {
    const seen = await observeWithHistory(
      { cluster, context: askingEachHostOnce(context) },
      { hash, setup: true },
    )
    const findings = diagnose(seen, (host, script) => sshLine(context.inventory, host, script))
    return { members: membersIn(seen.etcd) ?? [], findings, unknown: seen.unknown }
  },
  async members(context, cluster) {
    const etcd = context.cluster(cluster.name)
    const asked = { hash: false, signal: context.signal }
    const seen = await inspectCluster(cluster, etcd, asked)
    const at = movedMembers(seen, cluster.etcd)
    const now = Object.keys(at).length === 0 ? seen : await inspectCluster(cluster, etcd, { ...asked, at })
    return membersIn(now) ?? []
  },
}

/** Returns the new hosts of members that have moved. The member list is updated before the inventory. */
function movedMembers(
  { members }: Inspection,
  known: Readonly<Record<string, unknown>>,
): Record<string, string> {
  const moved = members.filter(
    ({ host, peerHost }) =>
      host !== '' && peerHost !== '' && peerHost !== host && Object.hasOwn(known, peerHost),
  )
  return Object.fromEntries(moved.map(({ name, peerHost }) => [name, peerHost]))
}
