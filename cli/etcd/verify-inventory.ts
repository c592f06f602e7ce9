import { attempt } from '../../activities/common/failure.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import { withRedaction } from '../../activities/common/redact/leaving.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { checkAccess } from '../../activities/etcd/diagnosis/inventory/access.ts'
import { compareWithInventory } from '../../activities/etcd/diagnosis/report/check-inventory.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'

export type VerifiedCluster = Awaited<ReturnType<typeof verifyCluster>>

/** Connects to clusters with nothing but the inventory file, as a worker would. Read-only. */
export async function verifyInventory(
  file: string,
  clusters: readonly string[],
): Promise<readonly VerifiedCluster[]> {
  const inventory = await loadInventory(file)
  const environment = createEnvironment({
    loadInventory: () => Promise.resolve(inventory),
    record: unrecorded,
  })
  const verify = (name: string) => verifyCluster(environment, clusterNamed(inventory, name))
  return closeAfter(environment, () => withRedaction(() => Promise.all(clusters.map(verify))))
}

async function verifyCluster(environment: Environment, cluster: Cluster) {
  const [{ answer: access, needsLogin }, checked] = await Promise.all([
    checkAccess(environment, cluster),
    attempt(() => compareWithInventory(environment, cluster.name)),
  ])
  const { differences, unknown } =
    'value' in checked ? checked.value : { differences: [], unknown: [checked.why] }
  // The findings about the members would only repeat a rejection.
  const isRejected = access.is === 'no'
  return {
    cluster: cluster.name,
    access,
    needsLogin,
    differences: differences.filter(({ where }) => !isRejected || where !== cluster.name),
    unknown: isRejected ? ['The members can only be checked once they accept the inventory.'] : unknown,
  }
}
