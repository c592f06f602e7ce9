import { z } from 'zod'
import { defineAction, type Precondition } from '../engine/action/action.ts'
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

type Input = z.output<typeof shared.input>

const movableFrom = (directory: 'folder' | 'store', moved: string): Precondition<Input> => ({
  name: 'control-plane-manageable',
  requires: `The host is part of the control plane. The directories of any manifests to be ${moved} are writable.`,
  inputs: ['cluster', 'host', 'components'],
  check: (asked, context) => isManageable(asked, context, movableScript(directory), asked.components),
})

export const kubernetesStop = defineAction({
  name: 'kubernetes.stop',
  title: 'stop control plane components',
  doc: "Stops an API server, controller manager or scheduler that a kubelet runs from a manifest. Moves the manifest from the kubelet's manifest directory to /etc/kubernetes/quorate and waits until the process has exited. Terminates the process if the kubelet does not. The component stays stopped, even after a reboot, until kubernetes.start runs. Skips components that have no manifest.",
  needs: ['host'],
  ...shared,
  preconditions: [movableFrom('folder', 'moved aside')],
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
  needs: ['host'],
  ...shared,
  preconditions: [movableFrom('store', 'restored')],
  output: z.strictObject({ started: z.boolean().describe('Always true') }),
  run: async (asked, context) => {
    await changeControlPlane(asked, context, startScript, asked.components)
    return { started: true }
  },
})

/** Returns a script that checks that the manifests can be moved. Its arguments are the components. */
const movableScript = (directory: 'folder' | 'store'): string => String.raw`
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

export const kubeletRestart = defineAction({
  name: 'kubernetes.kubelet.restart',
  title: 'restart the kubelet',
  doc: 'Restarts the kubelet on a host and waits until the new process is running. Its pods keep running. After etcd is restored, a kubelet must not rely on state that it cached before the restore.',
  effect: 'change',
  needs: ['host'],
  subject: ['host', 'cluster'],
  input: z.strictObject({ cluster: clusterInput, host: z.string().describe('The host') }),
  output: z.strictObject({ restarted: z.boolean().describe('Always true') }),
  example: { cluster: 'demo', host: 'host-1' },
  timeoutMs: 3 * 60_000,
  preconditions: [
    {
      name: 'control-plane-manageable',
      requires: 'The host is part of the control plane and has a systemd or OpenRC service named kubelet.',
      inputs: ['cluster', 'host'],
      check: (asked, context) => isManageable(asked, context, serviceScript),
    },
  ],
  run: async (asked, context) => {
    await changeControlPlane(asked, context, restartScript)
    return { restarted: true }
  },
})

const serviceScript = String.raw`
if [ -d /run/systemd/system ]; then [ "$(systemctl show --property=LoadState kubelet)" = LoadState=loaded ]
else rc-service --exists kubelet 2>/dev/null; fi ||
  echo 'neither systemd nor OpenRC has a service named kubelet, so the kubelet cannot be restarted. Rename its service to kubelet, or add an alias'
exit 0
`

const restartScript = shellScript('kubernetes/kubelet-restart.sh')
