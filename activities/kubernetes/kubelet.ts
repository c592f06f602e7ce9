import { z } from 'zod'
import { defineAction } from '../engine/action/action.ts'
import { changeControlPlane, clusterInput, isManageable } from './control-plane.ts'
import { shellScript } from '../common/shell-script.ts'

export const kubeletRestart = defineAction({
  name: 'kubernetes.kubelet.restart',
  title: 'restart the kubelet',
  doc: 'Restarts the kubelet on a host and waits until the new process is running. Its pods keep running. After etcd is restored, a kubelet must not rely on state that it cached before the restore.',
  effect: 'change',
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
