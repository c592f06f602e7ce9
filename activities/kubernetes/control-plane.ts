import { dirname, join } from 'node:path/posix'
import { z } from 'zod'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { type Answer, unknown, unlessProblems } from '../common/answer.ts'
import { ActionError, RefusedError } from '../common/failure.ts'
import { clusterNamed } from '../common/look-up.ts'
import { hostsOf } from '../etcd/access/client/pool.ts'
import { shellScript } from '../common/shell-script.ts'
import { type RemoteCommand, type RemoteHost, whyFailed } from '../host/ssh/remote-host.ts'
import { podManifestOf } from '../etcd/access/managers/static-pod.ts'
import { jobKey } from '../engine/action/job-key.ts'
import type { OnHost } from '../etcd/access/host/etcd-host.ts'

/** The control plane components other than etcd, in startup order. */
export const components = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const

export const clusterInput = z.string().describe('The etcd cluster that the control plane uses')

/** Source: kubernetes, `GetStaticPodDirectory` in cmd/kubeadm/app/constants/constants.go. */
const kubeadmFolder = '/etc/kubernetes/manifests'

/**
 * Returns the kubelet's manifest directory for each host that can run control plane components: the cluster's hosts,
 * and the hosts with an API server manifest listed under `after.kubeApiserver`.
 */
export function manifestFolders(cluster: Cluster): ReadonlyMap<string, string> {
  if (cluster.managed) return new Map()
  const ofEtcd = hostsOf(cluster).map((host): [string, string] => {
    const manifest = podManifestOf(cluster.etcd[host]?.service)
    return [host, manifest === undefined ? kubeadmFolder : dirname(manifest)]
  })
  const left = new Set(cluster.leftOut)
  const ofApiServers = cluster.after.kubeApiserver
    .filter(({ host, kind }) => kind === 'manifest' && !left.has(host))
    .map(({ host, path }): [string, string] => [host, dirname(path)])
  return new Map([...ofEtcd, ...ofApiServers])
}

/**
 * Returns the kubelet's manifest directory on a host. Throws `RefusedError` if the host is not part of the control
 * plane.
 */
export function folderOn({ cluster, host }: OnHost, { inventory }: Pick<ActionContext, 'inventory'>): string {
  const folders = manifestFolders(clusterNamed(inventory, cluster))
  const folder = folders.get(host)
  if (folder === undefined)
    throw new RefusedError(
      `${host} is not part of the control plane of ${cluster}, which consists of ${[...folders.keys()].join(', ')}.`,
      { precondition: 'control-plane-manageable' },
    )
  return folder
}

/**
 * Returns the command line for a script that includes component-functions.sh. `words` are the script's own arguments.
 */
export function componentArgv(
  folder: string,
  script: string,
  words: readonly string[] = [],
): readonly string[] {
  return ['sh', '-c', script, 'control-plane', join(folder, 'kube-apiserver.yaml'), ...words]
}

/** Runs a script that changes the control plane on a host. */
export async function changeControlPlane(
  asked: OnHost,
  context: ActionContext,
  script: string,
  words?: readonly string[],
): Promise<void> {
  const argv = componentArgv(folderOn(asked, context), script, words)
  await context.host(asked.host).job(jobKey(context), { argv }, { signal: context.signal })
}

/** Returns the output lines of a read-only command. `what` completes the error message "Could not …". */
export async function readLines(host: RemoteHost, what: string, command: RemoteCommand): Promise<string[]> {
  const exited = await host.exec({ ...command, reads: true, privileged: true })
  if (exited.code !== 0) throw new ActionError(`Could not ${what} on ${host.name}: ${whyFailed(exited)}.`)
  return exited.stdout.split('\n').filter(Boolean)
}

/**
 * Runs a short read-only script after component-functions.sh. The script prints one line per problem, such as "the
 * kubelet is not running". Returns `yes` if it prints none.
 */
export async function isManageable(
  asked: OnHost,
  context: ActionContext,
  script: string,
  words: readonly string[] = [],
): Promise<Answer> {
  const argv = componentArgv(folderOn(asked, context), `${componentFunctions}${script}`, words)
  const exited = await context.host(asked.host).exec({ reads: true, argv, privileged: true })
  if (exited.code !== 0)
    return unknown(`Could not inspect the control plane on ${asked.host}: ${whyFailed(exited)}.`)
  const lines = new Set(exited.stdout.split('\n').filter(Boolean))
  return unlessProblems([...lines].map((line) => `On ${asked.host}, ${line}.`))
}

const componentFunctions = shellScript('kubernetes/component-functions.sh')
