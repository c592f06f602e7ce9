import { z } from 'zod'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { allOf, type Answer, yes } from '../common/answer.ts'
import { attempt } from '../common/failure.ts'
import { clusterNamed, memberOn } from '../common/look-up.ts'
import { layoutOn } from '../etcd/access/client/look-up.ts'
import { checkPodDataDir } from '../etcd/config/files/pod-data.ts'
import { podCanStart, podManifestOf } from '../etcd/access/managers/static-pod.ts'
import { shellScript } from '../common/shell-script.ts'
import { clusterInput, componentArgv, components, manifestFolders, readLines } from './control-plane.ts'
import { controlPlane, type HostOfControlPlane, judgeControlPlane } from './judge.ts'
import { problemsOf } from '../common/problems.ts'

export const kubernetesInspect = defineAction({
  name: 'kubernetes.inspect',
  title: 'inspect the control plane',
  doc: 'Finds the API servers, controller managers and schedulers that kubelets run from manifests. Checks the hosts of the cluster and the hosts listed under after.kubeApiserver. Reports which components are running, which were stopped by a run, and which API servers are ready. Queries each API server from its own host, using the certificate that kubeadm installed there. Finds nothing on a managed cluster. Changes nothing.',
  effect: 'read',
  needs: [],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: clusterInput,
    etcd: z
      .boolean()
      .default(false)
      .describe(
        'Also report an obstacle if the pod of a member cannot be restarted, or if the pod does not use the data directory specified in the inventory',
      ),
  }),
  output: controlPlane,
  example: { cluster: 'demo' },
  run: async ({ cluster: name, etcd }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const folders = [...manifestFolders(cluster)]
    const hosts = await Promise.all(folders.map(([host, folder]) => lookAt(context, host, folder)))
    const judged = judgeControlPlane(hosts)
    const members = hosts.filter(({ host, reachable }) => etcd && reachable && memberOn(cluster, host))
    const ofEtcd = allOf(await Promise.all(members.map(({ host }) => canRestorePod(context, cluster, host))))
    return { ...judged, obstacles: problemsOf(judged.obstacles, ofEtcd) }
  },
})

async function canRestorePod(context: ActionContext, cluster: Cluster, host: string): Promise<Answer> {
  const [remote, layout] = [context.host(host), layoutOn(cluster, host)]
  const manifest = podManifestOf(layout.service)
  if (manifest === undefined) return yes
  return allOf(await Promise.all([checkPodDataDir(remote, layout), podCanStart(remote, manifest)]))
}

async function lookAt(context: ActionContext, host: string, folder: string): Promise<HostOfControlPlane> {
  const argv = componentArgv(folder, lookScript, components)
  const answer = await attempt(() => readLines(context.host(host), `read ${folder}`, { argv }))
  const found = new Map(
    ('value' in answer ? answer.value : []).map((line): [string, string] => {
      const [key = '', ...rest] = line.split(' ')
      return [key, rest.join(' ')]
    }),
  )
  const inState = (state: string) => components.filter((component) => found.get(component) === state)
  const notReady = found.get('ready') ?? ''
  return {
    host,
    reachable: 'value' in answer,
    why: 'why' in answer ? answer.why : '',
    kubelet: found.get('kubelet') === 'runs',
    curl: found.get('curl') === 'there',
    runs: inState('runs'),
    waits: inState('waits'),
    stopped: inState('stopped'),
    unmanaged: inState('unmanaged'),
    ready: notReady === 'ok',
    notReady: notReady === 'ok' ? '' : notReady,
  }
}

const lookScript = shellScript('kubernetes/inspect.sh')
