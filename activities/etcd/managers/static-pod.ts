import type { EtcdLayout, Service, StaticPodService } from '../../../dsl/inventory/inventory.ts'
import { type Answer, unknown, unlessProblems } from '../../common/answer.ts'
import { attempt, RefusedError } from '../../common/failure.ts'
import { readTextOnHost } from '../../host/inspect/text-on-host.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { isManifest, notWritten } from '../settings/is-manifest.ts'
import { logWords, managerScripts } from './commands.ts'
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
  const { run, control } = scripts(manifest)
  return {
    ...control,
    statusText: `the look at ${manifest}`,
    checkReady: (host) => podCanStart(host, manifest),
    log: (limits) => run('log', ...logWords(limits)),
    owner: () => run('owner'),
    startSources: run('sources'),
    programsInImage: true,
    needsProgramsBrought: true,
    isSetUpByKubeadm: true,
  }
}

/** Returns the path of the manifest if a kubelet runs etcd. It is for code that reads or writes manifests. */
export const podManifestOf = (service: Service | undefined): string | undefined =>
  service?.manager === 'static-pod' ? service.manifest : undefined

const scripts = managerScripts('static-pod', 'obstacles', 'log', 'owner', 'sources')

/** Answers whether the pod on a host can be stopped and started, also after its fence is lifted. */
export async function podCanStart(host: RemoteHost, manifest: string): Promise<Answer> {
  const asked = await attempt(() =>
    host.exec({ reads: true, argv: scripts(manifest).run('obstacles'), privileged: true }),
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
