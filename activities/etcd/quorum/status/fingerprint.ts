import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ClusterSnapshot } from '../../../../workflows/contract/plan.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { inventoryHash } from '../../../custom/inventory-hash.ts'
import { listedMembers } from './assess.ts'
import { inspectCluster } from './inspect.ts'
import type { MemberView } from './inspection.ts'

/** Returns a cluster's model and fingerprint. Unreachable members are included. */
export async function readClusterSnapshot(
  context: ActionContext,
  cluster: Cluster,
): Promise<ClusterSnapshot> {
  // A member with a full database still votes.
  const asked = { hash: false, tolerate: ['NOSPACE'], signal: context.signal } as const
  const seen = await inspectCluster(cluster, context.cluster(cluster.name), asked)
  return {
    ...(!cluster.managed?.loadBalanced && {
      model: { leader: seen.leader, members: listedMembers(seen.members).map(memberModel) },
    }),
    fingerprint: {
      clusterId: seen.clusterId,
      // Another member may respond next time.
      members: cluster.managed?.loadBalanced ? [] : seen.members.map(memberFingerprint),
      alarms: seen.alarms.toSorted(),
      downgradeTo: seen.downgradeTo,
      inventory: inventoryHash(cluster),
    },
  }
}

function memberModel({ name, id, peerHost, host, isLearner, healthy, reachable, version }: MemberView) {
  const up = isLearner ? reachable : healthy
  return { name, id, host: peerHost || host, learner: isLearner, version, up }
}

function memberFingerprint({ name, id, peerHost, peerUrls, isLearner, reachable, version }: MemberView) {
  return {
    name,
    id,
    host: peerHost,
    peerUrls: peerUrls.toSorted(),
    learner: isLearner,
    answers: reachable,
    version,
  }
}
