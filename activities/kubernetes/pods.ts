import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { attempt } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import { shellScript } from '../common/shell-script.ts'
import { clusterInput, manifestFolders, readLines } from './control-plane.ts'

export const podOnHost = z.strictObject({
  host: z.string().describe('The host that runs the pod'),
  namespace: z.string().describe('Its namespace; "" if unknown'),
  name: z.string().describe('Its name; "" if unknown'),
  uid: z.string().describe('Its UID'),
})

export const maxPods = 1000

export const kubernetesPods = defineAction({
  name: 'kubernetes.pods',
  title: 'list running pods',
  doc: `Lists up to ${maxPods} pods running on the hosts of a cluster. Queries the hosts directly, so no API server is needed. Omits static pods, which the kubelet runs from manifests. Changes nothing.`,
  effect: 'read',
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
