import type { EtcdLayout, Service, StaticPodService } from '../../../dsl/inventory/inventory.ts'
import { type Answer, unknown, unlessProblems } from '../../common/answer.ts'
import { attempt, RefusedError } from '../../common/failure.ts'
import { shellScript } from '../../common/shell-script.ts'
import { readTextOnHost } from '../../host/inspect/text-on-host.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { isManifest, notWritten } from '../settings/is-manifest.ts'
import { logWords, sh } from './commands.ts'
import type { ServiceManager } from './service-manager.ts'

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
  const run = (script: string, ...words: readonly string[]) => sh(script, 'static-pod', manifest, ...words)
  return {
    start: run(scripts.start),
    stop: run(scripts.stop),
    status: run(scripts.status),
    enable: run(scripts.enable),
    disable: run(scripts.disable),
    fenced: run(scripts.fenced),
    statusText: `the look at ${manifest}`,
    checkReady: (host) => podCanStart(host, manifest),
    log: (limits) => run(scripts.log, ...logWords(limits)),
    owner: () => run(scripts.owner),
    startSources: sh(scripts.sources, 'static-pod'),
    programsInImage: true,
    needsProgramsBrought: true,
    isSetUpByKubeadm: true,
  }
}

/** Returns the path of the manifest if a kubelet runs etcd. It is for code that reads or writes manifests. */
export const podManifestOf = (service: Service | undefined): string | undefined =>
  service?.manager === 'static-pod' ? service.manifest : undefined

const scripts = {
  start: shellScript('etcd/managers/static-pod/start.sh'),
  stop: shellScript('etcd/managers/static-pod/stop.sh'),
  status: shellScript('etcd/managers/static-pod/status.sh'),
  enable: shellScript('etcd/managers/static-pod/enable.sh'),
  disable: shellScript('etcd/managers/static-pod/disable.sh'),
  fenced: shellScript('etcd/managers/static-pod/fenced.sh'),
  obstacles: shellScript('etcd/managers/static-pod/obstacles.sh'),
  log: shellScript('etcd/managers/static-pod/log.sh'),
  owner: shellScript('etcd/managers/static-pod/owner.sh'),
  sources: shellScript('etcd/managers/static-pod/sources.sh'),
}

/** Answers whether the pod on a host can be stopped and started, also after its fence is lifted. */
export async function podCanStart(host: RemoteHost, manifest: string): Promise<Answer> {
  const asked = await attempt(() =>
    host.exec({ reads: true, argv: sh(scripts.obstacles, 'static-pod', manifest), privileged: true }),
  )
  if ('why' in asked) return unknown(asked.why)
  if (asked.value.code !== 0)
    return unknown(`${manifest} on ${host.name} could not be looked at: ${whyFailed(asked.value)}.`)
  const lines = asked.value.stdout.split('\n').filter(Boolean)
  return unlessProblems(lines.map((line) => `On ${host.name}, ${line}.`))
}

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
