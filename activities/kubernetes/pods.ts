import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { ActionError, attempt } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import { whyFailed } from '../host/ssh/remote-host.ts'
import { inFolder, manifestFolders } from './control-plane.ts'

export const podOnHost = z.strictObject({
  host: z.string().describe('The host that runs it'),
  namespace: z.string().describe('Its namespace; "" if unknown'),
  name: z.string().describe('Its name; "" if unknown'),
  uid: z.string().describe('Its UID'),
})
export type PodOnHost = z.output<typeof podOnHost>

export const mostPods = 1000

export const kubernetesPods = defineAction({
  name: 'kubernetes.pods',
  title: 'see which pods run',
  doc: `Lists the pods that run on the hosts of a cluster, at most ${mostPods}. Asks the hosts themselves, so no API server is needed. Leaves out static pods, which the kubelet runs from manifests. Changes nothing.`,
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster of etcd that the control plane uses') }),
  output: z.strictObject({
    pods: z.array(podOnHost).describe('The pods, by host'),
    more: z.int().describe('The number of further pods'),
    nodes: z.array(z.string()).describe('The host names of the hosts that were looked at'),
    unknown: z.array(z.string()).describe('Why a host could not be looked at, one sentence each'),
  }),
  example: { cluster: 'demo' },
  run: async ({ cluster: name }, context) => {
    const folders = [...manifestFolders(clusterNamed(context.inventory, name))]
    const answers = await Promise.all(
      folders.map(([host, folder]) => attempt(() => podsOn(context, host, folder))),
    )
    const seen = answers.flatMap((answer) => ('value' in answer ? [answer.value] : []))
    const pods = seen.flatMap((host) => host.pods)
    return {
      pods: pods.slice(0, mostPods),
      more: Math.max(0, pods.length - mostPods),
      nodes: seen.map(({ node }) => node),
      unknown: answers.flatMap((answer) => ('why' in answer ? [answer.why] : [])),
    }
  },
})

async function podsOn(
  context: ActionContext,
  host: string,
  folder: string,
): Promise<{ readonly node: string; readonly pods: readonly PodOnHost[] }> {
  const argv = inFolder(folder, podsScript)
  const exited = await context.host(host).exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    throw new ActionError(`The pods on ${host} could not be listed: ${whyFailed(exited)}.`)
  const [node = '', ...lines] = exited.stdout.split('\n').filter(Boolean)
  return {
    node,
    pods: lines.map((line) => {
      const [uid = '', namespace = '', name = ''] = line.split('_')
      return { host, namespace, name, uid }
    }),
  }
}

/**
 * Prints the name of the node, then a line `UID_NAMESPACE_NAME` for each pod.
 * The kubelet mounts a file of its own into each container, from a directory with the pod's UID. The UID of a static pod has
 * no hyphens. The directory of the pod's logs has its names, which contain no underscore.
 * Source: kubernetes, `makeMounts` in pkg/kubelet/kubelet_pods.go and in pkg/kubelet/kuberuntime/kuberuntime_container.go,
 * `BuildPodLogsDirectory` in pkg/kubelet/kuberuntime/helpers.go, and `generatePodName` in pkg/kubelet/config/common.go.
 */
const podsScript = String.raw`
uname -n | tr '[:upper:]' '[:lower:]'
cat /proc/[0-9]*/mountinfo 2>/dev/null | cut -d ' ' -f 4 |
  sed -n -e 's#^.*/pods/\([0-9a-f]*-[0-9a-f-]*\)/containers/[^/]*/[0-9a-f]*$#\1#p' \
    -e 's#^.*/pods/\([0-9a-f]*-[0-9a-f-]*\)/etc-hosts$#\1#p' | sort -u |
  while IFS= read -r uid; do
    directory=$(ls -d /var/log/pods/*_*_"$uid" 2>/dev/null | head -n 1)
    name=$(basename "$directory" "_$uid")
    echo "${'$'}{uid}_$name"
  done
exit 0
`
