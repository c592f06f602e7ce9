import type { EtcdLayout, StaticPodService } from '../../../dsl/inventory/inventory.ts'
import { readTextOnHost } from '../../host/inspect/text-on-host.ts'
import { manifestFunctions } from '../config/manifest-place.ts'
import { isManifest, notWritten } from '../config/static-pod.ts'
import { type Answer, unknown, unlessProblems } from '../../common/answer.ts'
import { attempt, RefusedError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { podEnd } from './pod-end.ts'
import type { ServiceManager } from './service-manager.ts'
import { shellScript } from '../../common/shell-script.ts'

/**
 * Runs etcd as a static pod. etcd stops when its manifest leaves the kubelet's folder, and starts when it is back. The
 * fence is a directory in the place of the manifest: the kubelet skips it, a copied manifest ends up inside it, and
 * kubeadm refuses to join or upgrade a host that has it.
 * Source: kubernetes, pkg/kubelet/config/file.go, `extractFromDir`; kubeadm, preflight check `FileAvailableCheck`.
 *
 * The process itself tells whether etcd runs. A stopped kubelet leaves its containers running, and not every host has a
 * program that lists them.
 */
export function staticPod({ manifest }: StaticPodService): ServiceManager {
  const run = (text: string) => command(manifest, text)
  return {
    start: run(startScript),
    stop: run(stopScript),
    status: run(statusScript),
    enable: run(enableScript),
    disable: run(disableScript),
    fenced: run('[ -d "$manifest" ] && [ -z "$(copies)" ] && exit 0; exit 3'),
  }
}

const command = (manifest: string, text: string): readonly string[] => [
  'sh',
  '-c',
  `${manifestFunctions}${podEnd}${common}${text}`,
  'static-pod',
  manifest,
]

/** Answers whether the pod on a host can be stopped and started, also after its fence is lifted. */
export async function podCanStart(host: RemoteHost, { manifest }: StaticPodService): Promise<Answer> {
  const asked = await attempt(() =>
    host.exec({ reads: true, argv: command(manifest, obstaclesScript), privileged: true }),
  )
  if ('why' in asked) return unknown(asked.why)
  if (asked.value.code !== 0)
    return unknown(`${manifest} on ${host.name} could not be looked at: ${whyFailed(asked.value)}.`)
  const lines = asked.value.stdout.split('\n').filter(Boolean)
  return unlessProblems(lines.map((line) => `On ${host.name}, ${line}.`))
}

const obstaclesScript = shellScript('etcd/managers/static-pod/obstacles.sh')

const common = shellScript('etcd/managers/static-pod/functions.sh')

const statusScript = shellScript('etcd/managers/static-pod/status.sh')

const startScript = shellScript('etcd/managers/static-pod/start.sh')

const stopScript = `
take_away
until_gone etcd
exit 0
`

const enableScript = String.raw`
[ -d "$manifest" ] || exit 0
rm -f "$note" && rmdir "$manifest" 2>/dev/null ||
  fail "the fence $manifest is not empty: somebody put a file into it ($(ls "$manifest" | head -n 3 | tr '\n' ' ')). Move it elsewhere, then retry"
`

const disableScript = String.raw`
pid=$(running)
[ -z "$pid" ] || fail "etcd runs on this host (process $pid), and a static pod cannot be fenced while it runs. Stop it first"
take_away
mkdir -p "$manifest" || exit 1
cat >"$note" <<'NOTE'
Quorate has fenced etcd on this host: it must not be started here. Its data has moved, or is stale, or was given up.
The opposite is the action service.enable.
NOTE
`

/**
 * Throws `RefusedError` if the kubelet runs etcd on a host and the inventory names another service manager, which then
 * does not control it.
 */
export async function refuseStaticPod(
  host: RemoteHost,
  { config }: Pick<EtcdLayout, 'config'>,
): Promise<void> {
  if (config.format === 'manifest') return
  const text = await readTextOnHost(host, config.path)
  if (text !== undefined && isManifest(text))
    throw new RefusedError(`${config.path} on ${host.name}: ${notWritten}`, {
      precondition: 'service-manager-right',
    })
}
