import { dirname, join } from 'node:path/posix'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { keptManifest } from '../../config/files/manifest-place.ts'
import { podEnd } from '../../access/managers/pod-end.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { until } from '../../../common/until.ts'
import { podManifestOf } from '../../access/managers/static-pod.ts'
import {
  chooseServers,
  manifestWithServers,
  securePortIn,
  serversIn,
  unitWithServers,
} from './apiserver-flags.ts'
import { findApiServers, type ApiServer } from './apiserver-process.ts'
import { editHostFile, markLoaded, readHostFile } from './host-file.ts'
import { readMembers, type ReachedMember, serving } from './members.ts'
import { afterChange, type FileOutcome, notConfigured, outcome } from './outcome.ts'
import { oneCluster } from './preconditions.ts'
import { askScript } from '../../access/host/ask.ts'
import type { AfterSteps } from '../../../../dsl/etcd/layout.ts'

export const kubeApiserver = defineAction({
  name: 'kube.apiserver',
  title: 'point the API servers at the members',
  doc: 'Sets --etcd-servers to the current voting members for the API servers listed under after.kubeApiserver in the inventory. The flag can be in a static pod manifest, a systemd unit or an environment file. Restarts each API server with the command from the inventory. The kubelet restarts static pods. If it fails to do so, the action restarts the kubelet. Updates one API server at a time and waits until it accepts connections with the new configuration. An API server that uses only the member on its own host is left unchanged as long as that member exists. Preserves the rest of the file and saves the previous version next to it. On hosts with static pods, an API server needs no inventory entry if its manifest is next to the etcd manifest. Skips hosts listed under leftOut. Does nothing if both the file and the process are up to date, or if there is no API server.',
  needs: ['api', 'host'],
  ...afterChange,
  timeoutMs: 30 * 60_000,
  appliesTo: ({ after, etcd }) =>
    after.kubeApiserver.length > 0 ||
    Object.values(etcd).some(({ service }) => podManifestOf(service) !== undefined),
  preconditions: [oneCluster(({ after }) => after.kubeApiserver.length > 0)],
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const { found, silent } = await besideStaticPods(cluster, context)
    const files = [...cluster.after.kubeApiserver, ...found]
    if (files.length === 0) return silent.length === 0 ? notConfigured : outcome(silent)
    const members = serving(await readMembers(cluster, context))
    if (members.length === 0)
      throw new ActionError(`${cluster.name} has no voting member for the API servers to connect to.`)
    const done: FileOutcome[] = []
    for (const file of files) {
      const { host, path } = file
      if (cluster.leftOut?.includes(host))
        done.push({ host, path, changed: false, note: leftOutNote, isSkipped: true })
      else done.push(await pointApiServer(file, members, context))
    }
    return outcome([...done, ...silent])
  },
})

const leftOutNote =
  'The cluster continued without this host. etcd-fence-returned updates its API server when the host returns.'

/**
 * Finds the API servers on kubeadm control plane nodes that the inventory does not list. Unreachable hosts are reported
 * rather than treated as errors, because they may be permanently gone.
 */
async function besideStaticPods({ etcd, after, leftOut = [] }: Cluster, context: ActionContext) {
  const hosts = await Promise.all(
    Object.entries(etcd).map(async ([host, { service }]) => {
      const isNamed = after.kubeApiserver.some((file) => file.host === host)
      const manifest = podManifestOf(service)
      if (manifest === undefined || isNamed || leftOut.includes(host)) return {}
      const path = join(dirname(manifest), 'kube-apiserver.yaml')
      const asked = await attempt(() => findManifest(context, host, path))
      if ('value' in asked)
        return asked.value === '' ? {} : { found: { host, kind: 'manifest' as const, path: asked.value } }
      const note = `Could not determine whether an API server is running on this host: ${asked.why}`
      return { silent: { host, path, changed: false, note, isSkipped: true } }
    }),
  )
  return {
    found: hosts.flatMap(({ found }) => found ?? []),
    silent: hosts.flatMap(({ silent }) => silent ?? []),
  }
}

/**
 * Returns the path of a manifest: either in the kubelet's directory, or where `kubernetes.stop` moves it while the API
 * server is stopped. Returns "" if there is none.
 */
async function findManifest(context: ActionContext, host: string, path: string): Promise<string> {
  const script = 'for file in "$@"; do [ ! -f "$file" ] || { echo "$file"; break; }; done'
  return (await askScript(context.host(host), script, [path, keptManifest(path)])).stdout.trim()
}

type ApiServerFile = AfterSteps['kubeApiserver'][number]

async function pointApiServer(
  file: ApiServerFile,
  members: readonly ReachedMember[],
  context: ActionContext,
) {
  const { host, kind } = file
  const path = (kind === 'manifest' && (await findManifest(context, host, file.path))) || file.path
  const choose = chooseServers(members, host)
  const place = { host, path, hidden: kind === 'manifest' }
  const former = await readHostFile(context.host(host), place)
  const port = securePortIn(former.text ?? '')
  const isSeen = former.unloaded || (await findApiServers(context.host(host), port)).length > 0
  const willStart = isSeen || (kind === 'manifest' && path === file.path && (await hasKubelet(context, host)))
  const change = await editHostFile(context, {
    ...place,
    edit: (now) => (kind === 'manifest' ? manifestWithServers(now, choose) : unitWithServers(now, choose)),
    ...(kind === 'unit' && { reload: ['sh', '-c', reloadUnits] }),
    loadsLater: willStart,
  })
  if (!isSeen && !(willStart && change.changed))
    return {
      ...change,
      note: 'The API server is not running on this host. It will read the file when it starts.',
    }
  const { text = '', unloaded } = await readHostFile(context.host(host), place)
  const servers = { port, wanted: serversIn(kind, text), former: serversIn(kind, former.text ?? '') }
  await untilItRuns(file, context, servers)
  if (unloaded) await markLoaded(context, place)
  return { ...change, note: '' }
}

interface Servers {
  /** The --secure-port, which distinguishes several API servers on one host. */
  readonly port: string | undefined
  /** Values of --etcd-servers in the new file. */
  readonly wanted: readonly string[]
  /** Values of --etcd-servers before this attempt. */
  readonly former: readonly string[]
}

/**
 * Checks for a kubelet. A kubelet keeps restarting an API server that cannot reach etcd, so the API server process may
 * be missing at any given moment.
 */
async function hasKubelet(context: ActionContext, host: string): Promise<boolean> {
  const argv = ['sh', '-c', 'cat /proc/[0-9]*/comm 2>/dev/null | grep -qx kubelet']
  return (await context.host(host).exec({ reads: true, argv })).code === 0
}

/** Restarts the API server if necessary, and waits until it is running with the configuration in its file. */
async function untilItRuns(file: ApiServerFile, context: ActionContext, { port, wanted, former }: Servers) {
  const running = await findApiServers(context.host(file.host), port)
  const own = running.filter(({ servers }) => wanted.includes(servers) || former.includes(servers))
  const stale = own.filter(({ servers }) => !wanted.includes(servers))
  if (own.length === 0 || stale.length > 0) await restart(file, context, stale.length > 0 ? stale : running)
  const kubeletIsLateMs = Date.now() + startsWithinMs
  await until(
    async () => {
      const now = await findApiServers(context.host(file.host), port)
      const isAbsent = !now.some(({ servers }) => wanted.includes(servers))
      if (file.kind === 'manifest' && isAbsent && Date.now() > kubeletIsLateMs)
        await restartKubelet(file.host, context)
      const good = now.some(({ servers, answers }) => answers && wanted.includes(servers))
      const gone = stale.every(
        ({ pid, servers }) => !now.some((one) => one.pid === pid && one.servers === servers),
      )
      return good && gone ? true : undefined
    },
    {
      timeoutMs: backWithinMs,
      everyMs: 500,
      signal: context.signal,
      overdue: () =>
        new ActionError(
          `The API server on ${file.host} did not start with --etcd-servers=${wanted.join(' ')} within ${backWithinMs / 1000} s, although ${file.path} was updated. Find the cause (crictl logs, journalctl), then retry. The remaining API servers were not changed.`,
        ),
    },
  )
}

/** A kubelet usually starts the new API server within seconds. */
const startsWithinMs = 40_000

/**
 * Restarts the kubelet, at most once per step. A kubelet that has not reached an API server since it started does not
 * terminate the old pod, and does not start the new pod until the old one is gone. With kubeadm, the kubelet connects
 * to the API server on its own host, which is the server that is waiting to start.
 * Source: kubernetes, pkg/kubelet/kubelet.go, `deletePod`, and pkg/kubelet/pod_workers.go, `allowStaticPodStart`.
 */
async function restartKubelet(host: string, context: ActionContext): Promise<void> {
  const argv = ['sh', '-c', `${podEnd}restart_kubelet 2>/dev/null || true`]
  await context.host(host).job(jobKey(context, `kubelet-${host}`), { argv }, { signal: context.signal })
}

/**
 * A kubelet can take a minute to notice a new manifest, and an API server 30 seconds to stop and another 30 to start.
 */
const backWithinMs = 180_000

/**
 * Runs the restart command. A retry skips the command if it was already run for the same processes. If no API server is
 * running, the command always runs.
 */
async function restart(
  { host, restart: argv }: ApiServerFile,
  context: ActionContext,
  processes: readonly ApiServer[],
): Promise<void> {
  if (argv === undefined) return
  const which = processes.length > 0 ? processes.map(({ pid }) => pid).join('-') : `none-${Date.now()}`
  const key = jobKey(context, `restart-${which}`)
  await context.host(host).job(key, { argv }, { signal: context.signal })
}

/** Makes systemd read changed units. Environment files do not need that. */
const reloadUnits = `if command -v systemctl >/dev/null 2>&1 && [ -d /run/systemd/system ]; then systemctl daemon-reload; fi`
