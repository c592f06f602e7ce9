import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { ActionError, attempt } from '../common/failure.ts'
import { hostNamed } from '../common/look-up.ts'
import { shellScript } from '../common/shell-script.ts'
import { whyFailed } from '../host/ssh/remote-host.ts'
import { componentArgv } from './component-argv.ts'
import { folderOn } from './control-plane.ts'
import { maxPods, podOnHost, type PodOnHost } from './pods.ts'

export const kubernetesUnknownPods = defineAction({
  name: 'kubernetes.pods.unknown',
  title: 'find pods unknown to the cluster',
  doc: 'Looks up each of the given pods on an API server and returns the pods that were not found. After a restore, these are the pods that were created after the snapshot. Also returns the nodes whose pods are not in the list. Removes nothing.',
  effect: 'read',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The etcd cluster that the control plane uses'),
    host: z.string().describe('A host whose API server is ready'),
    pods: z.array(podOnHost).max(maxPods).describe('The pods, from kubernetes.pods'),
    looked: z.array(z.string()).describe('The nodes whose pods are in the list'),
    lost: z.array(z.string()).default([]).describe('Hosts that are down. Their nodes are omitted'),
  }),
  output: z.strictObject({
    pods: z
      .array(z.strictObject({ ...podOnHost.shape, advice: z.string().describe('The recommended action') }))
      .describe('The pods that are unknown to the API server'),
    nodes: z.array(z.string()).describe('Nodes that are known to the API server but were not inspected'),
    why: z.string().describe('Why the check failed; "" if the API server responded'),
  }),
  example: { cluster: 'demo', host: 'host-1', pods: [], looked: ['host-1'] },
  timeoutMs: 10 * 60_000,
  run: async (asked, context) => {
    const { pods, looked } = asked
    const answer = await attempt(() => answersOf(asked, context))
    if ('why' in answer)
      return { pods: [], nodes: [], why: `Could not check for unknown pods or other nodes. ${answer.why}` }
    const lines = answer.value
    const unknown = new Set(lines.flatMap((line) => (line.startsWith('pod ') ? [line.slice(4)] : [])))
    const nodes = lines.flatMap((line) => (line.startsWith('node ') ? [line.split(' ').slice(1)] : []))
    const known = new Set([...looked, ...namesOfHosts(context, asked)])
    return {
      pods: pods.filter(({ uid }) => unknown.has(uid)).map((pod) => ({ ...pod, advice })),
      nodes: nodes.filter((names) => !names.some((name) => known.has(name))).map(([name = '']) => name),
      why: '',
    }
  },
})

/**
 * Returns the inventory names and addresses of the lost hosts. Their nodes must be matched by these, because a lost
 * host cannot be queried for its hostname.
 */
function namesOfHosts(
  { inventory }: ActionContext,
  { lost }: { readonly lost: readonly string[] },
): readonly string[] {
  return lost.flatMap((host) => [
    host,
    ...(Object.hasOwn(inventory.hosts, host) ? [hostNamed(inventory, host).address] : []),
  ])
}

/** Source: kubernetes, `HandlePodCleanups` in pkg/kubelet/kubelet_pods.go. */
const advice =
  'Its kubelet will terminate it shortly, because the pod does not exist in the restored cluster. If you still need it, recreate the pod or its owner, such as its Deployment.'

async function answersOf(
  asked: { readonly cluster: string; readonly host: string; readonly pods: readonly PodOnHost[] },
  context: ActionContext,
): Promise<readonly string[]> {
  const { host, pods } = asked
  const exited = await context.host(host).exec({
    reads: true,
    argv: componentArgv(folderOn(asked, context), askScript),
    stdin: pods.map(({ namespace, name, uid }) => `${uid} ${namespace} ${name}\n`).join(''),
    privileged: true,
    timeoutMs: 9 * 60_000,
  })
  if (exited.code !== 0)
    throw new ActionError(`Could not query the API server on ${host}: ${whyFailed(exited)}.`)
  return exited.stdout.split('\n')
}

const askScript = shellScript('kubernetes/unknown-pods.sh')
