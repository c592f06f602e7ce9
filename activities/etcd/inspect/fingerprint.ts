import type { ClusterModel } from '../../../dsl/inventory/cluster-model.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ClusterSnapshot, Fingerprint } from '../../../workflows/contract/plan.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { inventoryHash } from '../../custom/inventory-hash.ts'
import { listedMembers } from './assess.ts'
import { inspectCluster } from './inspect.ts'
import type { Inspection, MemberView } from './inspection.ts'

/** Returns a cluster's model and fingerprint. Unreachable members are included. */
export async function readClusterSnapshot(
  context: ActionContext,
  cluster: Cluster,
): Promise<ClusterSnapshot> {
  const asked = { hash: false, signal: context.signal }
  const seen = await inspectCluster(cluster, context.cluster(cluster.name), asked)
  return { model: modelOf(seen), fingerprint: fingerprintOf(cluster, seen) }
}

function modelOf({ members, leader }: Inspection): ClusterModel {
  return {
    leader,
    members: listedMembers({ members }).map(
      ({ name, id, peerHost, host, isLearner, healthy, reachable, version }) => ({
        name,
        id,
        host: peerHost || host,
        learner: isLearner,
        version,
        up: isLearner ? reachable : healthy,
      }),
    ),
  }
}

function fingerprintOf(cluster: Cluster, seen: Inspection): Fingerprint {
  return {
    clusterId: seen.clusterId,
    members: seen.members.map(memberOf),
    alarms: seen.alarms.toSorted(),
    downgradeTo: seen.downgradeTo,
    inventory: inventoryHash(cluster),
  }
}

function memberOf({ name, id, peerHost, peerUrls, isLearner, reachable, version }: MemberView) {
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
