import type { z } from 'zod'
import { kubernetesInspect } from '../../../kubernetes/inspect.ts'
import { controlPlane, manageablePlanes } from '../../../kubernetes/judge.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import type { ClusterScope } from '../../access/host/etcd-host.ts'
import { podManifestOf } from '../../access/managers/static-pod.ts'
import type { RecoverySurvey } from './survey-view.ts'

/** Finds the Kubernetes control plane that depends on a cluster. Its hosts can also run one that uses another etcd. */

type Inspected = z.output<typeof controlPlane>
type EtcdState = Pick<RecoverySurvey, 'lost' | 'members'>

const none = { planes: [], stopped: [], obstacles: [], kubelets: [], unreachable: [] }

export const inspectControlPlane = async ({ context, cluster }: ClusterScope): Promise<Inspected> =>
  controlPlane.parse(await kubernetesInspect.prepare({ cluster: cluster.name, etcd: true }).run(context))

export async function dependentControlPlane(
  scope: ClusterScope,
  seen: Inspected,
  etcd: EtcdState,
): Promise<RecoverySurvey['controlPlane']> {
  const { after, etcd: layouts } = scope.cluster
  const { planes, stopped, obstacles, kubelets, unreachable } = seen
  const isDeclared = after.kubeApiserver.length > 0
  if (!isDeclared && planes.length + obstacles.length === 0) return none
  const hasPods = Object.values(layouts).some(({ service }) => podManifestOf(service) !== undefined)
  const mayBeForeign = !isDeclared && !hasPods && stopped.length === 0 && seen.apiServersReady
  if (mayBeForeign && (await servesNoKubernetes(scope, etcd))) return none
  return { planes: manageablePlanes(seen), stopped, obstacles, kubelets, unreachable }
}

/**
 * A ready API server has just read from its etcd, and keeps its objects under `/registry` there. Source: Kubernetes,
 * "Kubernetes API health endpoints", and the default of kube-apiserver's `--etcd-prefix`.
 */
async function servesNoKubernetes({ context, cluster }: ClusterScope, { lost, members }: EtcdState) {
  const leader = members.find(({ isLeader }) => isLeader)
  if (lost || !leader) return lost
  const endpoint = context.cluster(cluster.name).endpoint(leader.host)
  const counted = await ifAnswered(endpoint.count(Buffer.from('/registry/'), 0, { signal: context.signal }))
  return counted?.keys === 0
}
