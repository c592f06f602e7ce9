import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { attempt } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import { shellScript } from '../common/shell-script.ts'
import { clusterInput, manifestFolders, readLines, componentArgv, folderOn } from './control-plane.ts'
import { own } from '../../dsl/util/json.ts'

const podOnHost = z.strictObject({
  host: z.string().describe('The host that runs the pod'),
  namespace: z.string().describe('Its namespace; "" if unknown'),
  name: z.string().describe('Its name; "" if unknown'),
  uid: z.string().describe('Its UID'),
})

const maxPods = 1000

export const kubernetesPods = defineAction({
  name: 'kubernetes.pods',
  title: 'list running pods',
  doc: `Lists up to ${maxPods} pods running on the hosts of a cluster. Queries the hosts directly, so no API server is needed. Omits static pods, which the kubelet runs from manifests. Changes nothing.`,
  effect: 'read',
  needs: ['host'],
  subject: ['cluster'],
  input: z.strictObject({ cluster: clusterInput }),
  output: z.strictObject({
    pods: z.array(podOnHost).describe('The pods, grouped by host'),
    more: z.int().describe('The number of pods that are not listed'),
    nodes: z.array(z.string()).describe('The hostnames of the inspected hosts'),
    unknown: z.array(z.string()).describe('An error message for each host that could not be inspected'),
  }),
  example: { cluster: 'demo' },
  run: async ({ cluster: name }, context) => {
    const hosts = [...manifestFolders(clusterNamed(context.inventory, name)).keys()]
    const answers = await Promise.all(hosts.map((host) => attempt(() => podsOn(context, host))))
    const seen = answers.flatMap((answer) => ('value' in answer ? [answer.value] : []))
    const pods = seen.flatMap((host) => host.pods)
    return {
      pods: pods.slice(0, maxPods),
      more: Math.max(0, pods.length - maxPods),
      nodes: seen.map(({ node }) => node),
      unknown: answers.flatMap((answer) => ('why' in answer ? [answer.why] : [])),
    }
  },
})

async function podsOn(context: ActionContext, host: string) {
  const argv = ['sh', '-c', podsScript, 'control-plane']
  const [node = '', ...lines] = await readLines(context.host(host), 'list the pods', { argv })
  return {
    node,
    pods: lines.map((line) => {
      const [uid = '', namespace = '', name = ''] = line.split('_')
      return { host, namespace, name, uid }
    }),
  }
}

const podsScript = shellScript('kubernetes/pods.sh')

export const kubernetesUnknownPods = defineAction({
  name: 'kubernetes.pods.unknown',
  title: 'find pods unknown to the cluster',
  doc: 'Looks up each of the given pods on an API server and returns the pods that were not found. After a restore, these are the pods that were created after the snapshot. Also returns the nodes whose pods are not in the list. Removes nothing.',
  effect: 'read',
  needs: ['host'],
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: clusterInput,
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
    const { host, pods, looked, lost } = asked
    const answer = await attempt(() =>
      readLines(context.host(host), 'query the API server', {
        argv: componentArgv(folderOn(asked, context), askScript),
        stdin: pods.map(({ namespace, name, uid }) => `${uid} ${namespace} ${name}\n`).join(''),
        timeoutMs: 9 * 60_000,
      }),
    )
    if ('why' in answer)
      return { pods: [], nodes: [], why: `Could not check for unknown pods or other nodes. ${answer.why}` }
    const lines = answer.value
    const unknown = new Set(lines.flatMap((line) => (line.startsWith('pod ') ? [line.slice(4)] : [])))
    const nodes = lines.flatMap((line) => (line.startsWith('node ') ? [line.split(' ').slice(1)] : []))
    // A lost host cannot be queried for its hostname, so its node is matched by its inventory name or address.
    const addresses = lost.flatMap((name) => own(context.inventory.hosts, name)?.address ?? [])
    const known = new Set([...looked, ...lost, ...addresses])
    return {
      pods: pods.filter(({ uid }) => unknown.has(uid)).map((pod) => ({ ...pod, advice })),
      nodes: nodes.filter((names) => !names.some((name) => known.has(name))).map(([name = '']) => name),
      why: '',
    }
  },
})

/** Source: kubernetes, `HandlePodCleanups` in pkg/kubelet/kubelet_pods.go. */
const advice =
  'Its kubelet will terminate it shortly, because the pod does not exist in the restored cluster. If you still need it, recreate the pod or its owner, such as its Deployment.'

const askScript = shellScript('kubernetes/unknown-pods.sh')
