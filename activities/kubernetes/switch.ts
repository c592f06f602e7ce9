import { z } from 'zod'
import { type ActionContext, defineAction } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { componentArgv } from './component-argv.ts'
import { components, folderOn, isManageable } from './control-plane.ts'
import { shellScript } from '../common/shell-script.ts'

const shared = {
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster of etcd that the control plane uses'),
    host: z.string().describe('The host'),
    components: z.array(z.enum(components)).min(1).describe('The programs'),
  }),
  example: { cluster: 'demo', host: 'host-1', components: ['kube-controller-manager', 'kube-scheduler'] },
  timeoutMs: 5 * 60_000,
} as const

export const kubernetesStop = defineAction({
  name: 'kubernetes.stop',
  title: 'stop parts of the control plane',
  doc: "Stops an API server, controller manager or scheduler that a kubelet runs from a manifest. Takes the manifest out of the kubelet's folder into /etc/kubernetes/quorate, and waits until the program has ended. Ends it itself if the kubelet does not. Neither the kubelet nor a reboot starts it again before kubernetes.start. Does nothing where the program has no manifest.",
  ...shared,
  preconditions: [
    {
      name: 'control-plane-manageable',
      requires:
        'The host belongs to the control plane. If it has manifests to take away, their directories are writable.',
      inputs: ['cluster', 'host', 'components'],
      check: (asked, context) => isManageable(asked, context, movableFrom('folder'), asked.components),
    },
  ],
  output: z.strictObject({ stopped: z.boolean().describe('Always true') }),
  run: async (asked, context) => {
    await runOn(asked, context, stopScript)
    return { stopped: true }
  },
})

export const kubernetesStart = defineAction({
  name: 'kubernetes.start',
  title: 'start parts of the control plane',
  doc: "Puts the manifests back that kubernetes.stop has taken away. The kubelet then starts the programs; kubernetes.inspect says when they are ready. If somebody has put another manifest into the kubelet's folder meanwhile, that one stays, and the former one is kept in /etc/kubernetes/quorate.",
  ...shared,
  preconditions: [
    {
      name: 'control-plane-manageable',
      requires:
        'The host belongs to the control plane. If it has manifests to put back, their directories are writable.',
      inputs: ['cluster', 'host', 'components'],
      check: (asked, context) => isManageable(asked, context, movableFrom('store'), asked.components),
    },
  ],
  output: z.strictObject({ started: z.boolean().describe('Always true') }),
  run: async (asked, context) => {
    await runOn(asked, context, startScript)
    return { started: true }
  },
})

async function runOn(
  asked: z.output<typeof shared.input>,
  context: ActionContext,
  script: string,
): Promise<void> {
  const argv = componentArgv(folderOn(asked, context), script, asked.components)
  await context.host(asked.host).job(jobKey(context), { argv }, { signal: context.signal })
}

/** Arguments: the components. */
const movableFrom = (directory: 'folder' | 'store'): string => String.raw`
for component in "$@"; do
  [ -n "$(starting "$component" "$${directory}")" ] || continue
  for place in "$folder" "$store"; do
    [ -d "$place" ] || place=$(dirname "$place")
    [ -w "$place" ] || echo "$place is not writable, so the manifests of the control plane cannot be moved. Make it writable"
  done
done
exit 0
`

const stopScript = shellScript('kubernetes/stop.sh')

const startScript = shellScript('kubernetes/start.sh')
