import { z } from 'zod'
import { defineAction } from '../engine/action/action.ts'
import { changeControlPlane, clusterInput, components, isManageable } from './control-plane.ts'
import { shellScript } from '../common/shell-script.ts'

const shared = {
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: clusterInput,
    host: z.string().describe('The host'),
    components: z.array(z.enum(components)).min(1).describe('The control plane components'),
  }),
  example: { cluster: 'demo', host: 'host-1', components: ['kube-controller-manager', 'kube-scheduler'] },
  timeoutMs: 5 * 60_000,
} as const

export const kubernetesStop = defineAction({
  name: 'kubernetes.stop',
  title: 'stop control plane components',
  doc: "Stops an API server, controller manager or scheduler that a kubelet runs from a manifest. Moves the manifest from the kubelet's manifest directory to /etc/kubernetes/quorate and waits until the process has exited. Terminates the process if the kubelet does not. The component stays stopped, even after a reboot, until kubernetes.start runs. Skips components that have no manifest.",
  ...shared,
  preconditions: [
    {
      name: 'control-plane-manageable',
      requires:
        'The host is part of the control plane. The directories of any manifests to be moved aside are writable.',
      inputs: ['cluster', 'host', 'components'],
      check: (asked, context) => isManageable(asked, context, movableFrom('folder'), asked.components),
    },
  ],
  output: z.strictObject({ stopped: z.boolean().describe('Always true') }),
  run: async (asked, context) => {
    await changeControlPlane(asked, context, stopScript, asked.components)
    return { stopped: true }
  },
})

export const kubernetesStart = defineAction({
  name: 'kubernetes.start',
  title: 'start control plane components',
  doc: "Restores the manifests that kubernetes.stop moved aside. The kubelet then starts the components; kubernetes.inspect reports when they are ready. If a manifest has been replaced in the kubelet's manifest directory in the meantime, the replacement is kept. The old manifest then stays in /etc/kubernetes/quorate.",
  ...shared,
  preconditions: [
    {
      name: 'control-plane-manageable',
      requires:
        'The host is part of the control plane. The directories of any manifests to be restored are writable.',
      inputs: ['cluster', 'host', 'components'],
      check: (asked, context) => isManageable(asked, context, movableFrom('store'), asked.components),
    },
  ],
  output: z.strictObject({ started: z.boolean().describe('Always true') }),
  run: async (asked, context) => {
    await changeControlPlane(asked, context, startScript, asked.components)
    return { started: true }
  },
})

/** Returns a script that checks that the manifests can be moved. Its arguments are the components. */
const movableFrom = (directory: 'folder' | 'store'): string => String.raw`
for component in "$@"; do
  [ -n "$(starting "$component" "$${directory}")" ] || continue
  for place in "$folder" "$store"; do
    [ -d "$place" ] || place=$(dirname "$place")
    [ -w "$place" ] || echo "$place is not writable, so the control plane manifests cannot be moved. Make it writable"
  done
done
exit 0
`

const stopScript = shellScript('kubernetes/stop.sh')

const startScript = shellScript('kubernetes/start.sh')
