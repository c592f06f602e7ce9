import { z } from 'zod'
import { defineAction } from '../engine/action/action.ts'
import { jobKey } from '../engine/action/job-key.ts'
import { componentArgv } from './component-argv.ts'
import { folderOn, isManageable } from './control-plane.ts'
import { shellScript } from '../common/shell-script.ts'

export const kubeletRestart = defineAction({
  name: 'kubernetes.kubelet.restart',
  title: 'restart the kubelet',
  doc: 'Restarts the kubelet on a host and waits until the new one runs. Its pods continue. After a restore of etcd, a kubelet must not rely on what it remembers of the former state.',
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster of etcd that the control plane uses'),
    host: z.string().describe('The host'),
  }),
  output: z.strictObject({ restarted: z.boolean().describe('Always true') }),
  example: { cluster: 'demo', host: 'host-1' },
  timeoutMs: 3 * 60_000,
  preconditions: [
    {
      name: 'control-plane-manageable',
      requires: 'The host belongs to the control plane, and systemd or OpenRC has a service kubelet there.',
      inputs: ['cluster', 'host'],
      check: (asked, context) => isManageable(asked, context, serviceScript),
    },
  ],
  run: async (asked, context) => {
    const argv = componentArgv(folderOn(asked, context), restartScript)
    await context.host(asked.host).job(jobKey(context), { argv }, { signal: context.signal })
    return { restarted: true }
  },
})

const serviceScript = String.raw`
if [ -d /run/systemd/system ]; then [ "$(systemctl show --property=LoadState kubelet)" = LoadState=loaded ]
else rc-service --exists kubelet 2>/dev/null; fi ||
  echo 'neither systemd nor OpenRC has a service kubelet, so the kubelet cannot be restarted. Give its service that name, or an alias'
exit 0
`

const restartScript = shellScript('kubernetes/kubelet-restart.sh')
