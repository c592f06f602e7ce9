import { type Answer, unknown, unlessProblems } from '../../../common/answer.ts'
import { attempt, RefusedError } from '../../../common/failure.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { isManifest, notWritten } from './is-manifest.ts'
import { logWords, managerScripts } from './commands.ts'
import type { ServiceManager } from './service-manager.ts'
import type { EtcdLayout, Service, StaticPodService } from '../../../../dsl/etcd/layout.ts'

/**
 * Runs etcd as a static pod. etcd stops when its manifest is removed from the kubelet's manifest directory and starts
 * when the manifest is restored. The fence is a directory at the manifest's path: the kubelet skips the directory, a
 * manifest copied to that path ends up inside it, and kubeadm refuses to join or upgrade the host.
 * Source: kubernetes, pkg/kubelet/config/file.go, `extractFromDir`; kubeadm, preflight check `FileAvailableCheck`.
 *
 * The status is based on the etcd process itself, because a stopped kubelet leaves its containers running and not
 * every host has a tool to list them.
 */
export function staticPod({ manifest }: StaticPodService): ServiceManager {
  const { run, control } = scripts(manifest)
  return {
    ...control,
    statusText: `the check of ${manifest}`,
    checkReady: (host) => podCanStart(host, manifest),
    log: (limits) => run('log', ...logWords(limits)),
    owner: () => run('owner'),
    programsInImage: true,
    needsProgramsBrought: true,
    isSetUpByKubeadm: true,
  }
}

/** Returns the path of the manifest if a kubelet runs etcd. Intended for code that reads or writes manifests. */
export const podManifestOf = (service: Service | undefined): string | undefined =>
  service?.manager === 'static-pod' ? service.manifest : undefined

const scripts = managerScripts('static-pod', 'obstacles', 'log', 'owner')

/** Checks whether the pod on a host can be stopped and started, including after its fence is removed. */
export async function podCanStart(host: RemoteHost, manifest: string): Promise<Answer> {
  const asked = await attempt(() =>
    host.exec({ reads: true, argv: scripts(manifest).run('obstacles'), privileged: true }),
  )
  if ('why' in asked) return unknown(asked.why)
  if (asked.value.code !== 0)
    return unknown(`Could not inspect ${manifest} on ${host.name}: ${whyFailed(asked.value)}.`)
  const lines = asked.value.stdout.split('\n').filter(Boolean)
  return unlessProblems(lines.map((line) => `On ${host.name}, ${line}.`))
}

/**
 * Throws `RefusedError` if the kubelet runs etcd on a host but the inventory specifies a different service manager,
 * because that service manager would have no control over etcd.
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
