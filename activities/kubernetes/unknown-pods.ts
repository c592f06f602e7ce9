import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { ActionError, attempt } from '../common/failure.ts'
import { hostNamed } from '../common/look-up.ts'
import { shellScript } from '../common/shell-script.ts'
import { whyFailed } from '../host/ssh/remote-host.ts'
import { componentArgv } from './component-argv.ts'
import { folderOn } from './control-plane.ts'
import { mostPods, podOnHost, type PodOnHost } from './pods.ts'

export const kubernetesUnknownPods = defineAction({
  name: 'kubernetes.pods.unknown',
  title: 'find pods that the cluster does not know',
  doc: 'Asks an API server for each of these pods, and returns those that it does not know. After a restore these are pods that were created after the snapshot. Also returns the nodes whose pods are not in the list. Removes nothing.',
  effect: 'read',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster of etcd that the control plane uses'),
    host: z.string().describe('A host with an API server that is ready'),
    pods: z.array(podOnHost).max(mostPods).describe('The pods, from kubernetes.pods'),
    looked: z.array(z.string()).describe('The nodes whose pods are in the list'),
    lost: z.array(z.string()).default([]).describe('Hosts that are off. Their nodes are left out'),
  }),
  output: z.strictObject({
    pods: z
      .array(z.strictObject({ ...podOnHost.shape, advice: z.string().describe('What to do about it') }))
      .describe('The pods that the API server does not know'),
    nodes: z.array(z.string()).describe('Nodes that the API server knows and that were not looked at'),
    why: z.string().describe('Why nothing is known, as a sentence; "" if the API server answered'),
  }),
  example: { cluster: 'demo', host: 'host-1', pods: [], looked: ['host-1'] },
  timeoutMs: 10 * 60_000,
  run: async (asked, context) => {
    const { pods, looked } = asked
    const answer = await attempt(() => answersOf(asked, context))
    if ('why' in answer)
      return { pods: [], nodes: [], why: `The other nodes and the unknown pods are not known. ${answer.why}` }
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

/** Returns what tells the node of a lost host: its name or address. A host that is off cannot be asked for its host name. */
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
  'Its kubelet ends it soon, because the restored cluster has no such pod. If it is still needed, create it again, or what creates it, such as its Deployment.'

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
    throw new ActionError(`The API server on ${host} could not be asked: ${whyFailed(exited)}.`)
  return exited.stdout.split('\n')
}

const askScript = shellScript('kubernetes/unknown-pods.sh')
