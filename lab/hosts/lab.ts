import { mkdirSync, realpathSync, statSync } from 'node:fs'
import type { EtcdBinaries } from '../programs/binaries.ts'
import { findKubernetes } from '../programs/kubernetes-programs.ts'
import { runOnProcessExit } from '../end-with-parent.ts'
import { createEtcdClient } from '../etcd-client.ts'
import { allOrFirstError } from '../lab-host.ts'
import { pollUntil } from '../poll.ts'
import { controlGroup } from './cgroups.ts'
import { bastion } from './company.ts'
import { type HostsLab, hostsLab } from './handle.ts'
import { condaProgram, provideConda } from '../programs/conda-programs.ts'
import { finishControlPlane } from './kubeadm/api-servers.ts'
import type { KubernetesParts } from './kubeadm/control-plane.ts'
import { ensureImageStore } from './kubeadm/image-store.ts'
import { flagsOf } from './member.ts'
import { labNames, labNetwork } from './names.ts'
import { prepareLab } from './prepare.ts'
import { canRunEtcd, type HostsLabRecord, type RecordedHost } from './record.ts'
import { startedTicks } from '../../disk/process.ts'
import { announceLab, claimNumber, endLab, ownerLives, runningLabs } from './registry.ts'
import { requireHostsLab } from './requirements.ts'
import {
  ensureEtcdLayer,
  findEtcdVersion,
  etcdUserId,
  ensureKubernetesLayer,
  rootFileSystem,
} from './root-file-system.ts'
import { readLabScript } from '../script.ts'

/** Optional hosts: HAProxy in front of the members, and etcd managed by Docker, daemontools or scripts. */
export const extraHosts = {
  haproxy: { name: 'lb', kind: 'haproxy' },
  docker: { name: 'dk', kind: 'docker' },
  supervise: { name: 'sv', kind: 'supervise' },
  script: { name: 'sc', kind: 'script' },
} as const

export interface HostsLabOptions {
  /** The directory for the lab's files. A previous lab in this directory is deleted. No other files are allowed. */
  readonly directory: string
  /** The etcd version, such as `3.6` or `3.6.16`. Default `3.6`. */
  readonly version?: string
  /** Additional versions, installed on the hosts and available in the inventory's `binaries`. */
  readonly versions?: readonly string[]
  /** Additional versions that are only in the inventory's `binaries`. Runs upload them to the hosts. */
  readonly uploads?: readonly string[]
  /** The number of hosts with a member under systemd: h1 with etcd-1, h2 with etcd-2, and so on. Default 3. */
  readonly members?: number
  /** The number of systemd hosts without a member. Default 2. */
  readonly spares?: number
  /**
   * Sets up the hosts with kubeadm: a kubelet runs etcd and kube-apiserver as static pods, and each member is named
   * after its host. The defaults are then etcd 3.5, with the 3.6 image also available, and one spare. Default false.
   */
  readonly kubeadm?: boolean
  /** With `kubeadm`, also runs kube-controller-manager. Default false. */
  readonly controllers?: boolean
  /** Optional hosts. Those that can run etcd also count as spares. */
  readonly extras?: readonly (keyof typeof extraHosts)[]
  /** Uses TLS with client certificates, for clients and peers. Default true. */
  readonly tls?: boolean
  /** Gives the hosts IPv6 addresses only. Default false. */
  readonly ipv6?: boolean
  /**
   * Simulates a corporate environment: a bastion, SSH certificates, a firewall that only lets this machine reach the
   * bastion's SSH server, no SSH between hosts, logins that print messages, and a dedicated etcd disk. Default false.
   */
  readonly company?: boolean
  /** The size of each disk of a host. The images are sparse. Default 4. */
  readonly diskGiB?: number
  /** The name of the cluster in the inventory. Default `demo`. */
  readonly cluster?: string
  /** If false, etcd is not configured and the inventory has no members. Default true. */
  readonly start?: boolean
  /** Additional Debian packages on all hosts, such as `rabbitmq-server`. */
  readonly packages?: readonly string[]
  /** Additional environment variables for each member, such as `ETCD_SNAPSHOT_COUNT`. */
  readonly environment?: Readonly<Record<string, string>>
  /**
   * The directory of etcd.service. Defaults to `/usr/lib/systemd/system`, as in packages. systemd cannot mask a unit in
   * `/etc/systemd/system`.
   */
  readonly unitDirectory?: '/usr/lib/systemd/system' | '/etc/systemd/system'
  /** Keeps the lab running after this process exits. Default false. */
  readonly keep?: boolean
  readonly onProgress?: (line: string) => void
}

/**
 * Boots real hosts on this machine, with Debian, systemd, OpenSSH and their own addresses, and starts an etcd cluster
 * on them. Requires Linux and root. Several labs can run at the same time. Returns when all members are healthy, and
 * stops everything that it started on failure. Also cleans up labs whose owner process has died.
 */
export async function startHostsLab(options: HostsLabOptions): Promise<HostsLab> {
  requireHostsLab()
  const say = options.onProgress ?? (() => undefined)
  mkdirSync(options.directory, { recursive: true })
  const directory = realpathSync(options.directory)
  refuseInUse(directory)
  const { kubeadm = false, uploads = [] } = options
  const { version = kubeadm ? '3.5' : '3.6', versions = kubeadm ? ['3.6'] : [] } = options
  if (kubeadm) refuseWithKubeadm(options, [version, ...versions])
  const binaries = await binariesFor([version, ...versions])
  const uploadable = await binariesFor([version, ...versions, ...uploads])
  const root = await rootFileSystem(options.packages ?? [], say)
  const kubernetes = kubeadm
    ? await kubernetesParts(root, binaries, options.controllers ?? false, say)
    : undefined
  const programs = kubernetes
    ? [await ensureKubernetesLayer(kubernetes.programs, say)]
    : await inTurn(binaries, (each) => ensureEtcdLayer(each, say))
  const layers = [...programs, root]
  const number = await claimNumber()
  try {
    const lab = recordOf(options, { directory, number, layers, binaries, kubernetes })
    announceLab(lab)
    const handle = hostsLab(lab)
    const cancelCleanup = endWithThisProcess(lab)
    await prepareLab(lab, uploadable, flagsOf(options.environment ?? {}), kubernetes)
    say(`booting ${lab.hosts.length} hosts in ${labNetwork(lab).network}`)
    await allOrFirstError(lab.hosts.map(({ name }) => handle.boot(name)))
    await allOrFirstError(lab.hosts.map((host) => finish(handle, host)))
    // The first handle was created before the certificates existed.
    const complete = hostsLab(lab)
    if (Object.keys(lab.members).length > 0) await untilHealthy(complete)
    if (kubernetes) await finishControlPlane(complete)
    await allOrFirstError(lab.hosts.map(({ name }) => complete.flush(name)))
    if (options.keep === true) {
      const { owner: _, ...ownerless } = lab
      announceLab(ownerless)
      cancelCleanup()
    }
    return {
      ...complete,
      stop() {
        cancelCleanup()
        return complete.stop()
      },
    }
  } catch (error) {
    await endLab(number)
    throw error
  }
}

/** A busy machine needs a minute to start the members in static pods. */
const HEALTH_TIMEOUT_MS = 120_000

interface Made {
  readonly directory: string
  readonly number: number
  readonly layers: readonly string[]
  readonly binaries: readonly EtcdBinaries[]
  readonly kubernetes: KubernetesParts | undefined
}

function recordOf(options: HostsLabOptions, made: Made): HostsLabRecord {
  const { directory, number, layers, binaries, kubernetes } = made
  const { members = 3, spares = kubernetes ? 1 : 2, extras = [], cluster = 'demo', start = true } = options
  const { tls = true, ipv6 = false, company = false } = options
  const { address } = labNetwork({ number, ipv6 })
  const plain = Array.from({ length: members + spares }, (_, index) => ({
    name: `h${index + 1}`,
    address: address(11 + index),
    kind: kubernetes ? ('kubeadm' as const) : ('systemd' as const),
  }))
  const special = extras.map((extra, index) => ({ ...extraHosts[extra], address: address(101 + index) }))
  const withEtcd = [...plain, ...special.filter(canRunEtcd)]
  const withMember = start ? plain.slice(0, members) : []
  const ticks = startedTicks(process.pid)
  return {
    number,
    directory,
    cluster,
    tls,
    ipv6,
    company,
    diskGiB: options.diskGiB ?? 4,
    unitDirectory: options.unitDirectory ?? '/usr/lib/systemd/system',
    versions: binaries.map(({ version }) => version),
    ...(kubernetes && { kubernetes: kubernetes.programs.version }),
    layers: [...layers],
    members: Object.fromEntries(
      withMember.map(({ name }, index) => [kubernetes ? name : `etcd-${index + 1}`, name]),
    ),
    spares: withEtcd.slice(withMember.length).map(({ name }) => name),
    hosts: [...plain, ...special, ...(company ? [{ ...bastion, address: address(2) }] : [])],
    ...(ticks !== undefined && { owner: { pid: process.pid, startedTicks: ticks } }),
    since: new Date().toISOString(),
  }
}

function refuseWithKubeadm(
  { extras = [], tls, company }: HostsLabOptions,
  versions: readonly string[],
): void {
  const old = versions.filter((version) => !/^3\.[5-7](\.|$)/.test(version))
  const other = extras.filter((extra) => extra !== 'haproxy')
  const why = [
    ...(old.length > 0 ? [`runs etcd 3.5 to 3.7, not ${old.join(', ')}`] : []),
    ...(other.length > 0 ? [`has no hosts for etcd under ${other.join(', ')}`] : []),
    ...(company === true ? ['does not support the company setup'] : []),
    ...(tls === false ? ['always uses TLS'] : []),
  ]
  if (why.length > 0) throw new Error(`A lab with kubeadm ${why.join(', and ')}.`)
}

async function binariesFor(versions: readonly string[]): Promise<EtcdBinaries[]> {
  const found = await inTurn(versions, findEtcdVersion)
  return found.filter((each, index) => found.findIndex((other) => other.version === each.version) === index)
}

async function kubernetesParts(
  root: string,
  binaries: readonly EtcdBinaries[],
  hasControllers: boolean,
  say: (line: string) => void,
): Promise<KubernetesParts> {
  const [etcd] = binaries
  if (etcd === undefined) throw new Error('A lab with kubeadm requires at least one etcd version.')
  const programs = await findKubernetes({ onProgress: say })
  const why = hasControllers ? await provideConda('kubernetes-server', say) : undefined
  if (why !== undefined) throw new Error(why)
  const controllerManager = hasControllers ? condaProgram('kubernetes-server') : undefined
  return {
    programs,
    etcd,
    hasControllers,
    images: await ensureImageStore(root, programs, binaries, controllerManager, say),
  }
}

/** Creates the etcd container on a Docker host. The host must be running. */
async function finish(lab: HostsLab, { name, kind }: RecordedHost): Promise<void> {
  if (kind !== 'docker') return
  const script = readLabScript('hosts/create-container.sh')
  const { code, stderr } = await lab.run(name, ['sh', '-c', script, 'docker', lab.version, `${etcdUserId}`])
  if (code !== 0) throw new Error(`Could not create the etcd container on lab host ${name}: ${stderr.trim()}`)
}

async function untilHealthy(lab: HostsLab): Promise<void> {
  const deadline = Date.now() + HEALTH_TIMEOUT_MS
  for (const [member, on] of Object.entries(lab.members)) {
    const client = createEtcdClient(lab.host(on).endpoint, lab.tls)
    // Counting keys requires quorum.
    const answers = async () => (await client.count().catch(() => undefined)) !== undefined
    if (await pollUntil(answers, deadline - Date.now(), 50).finally(client.close)) continue
    const unit = lab.host(on).kind === 'kubeadm' ? 'kubelet.service' : 'etcd.service'
    const { stdout } = await lab.run(on, ['journalctl', `--unit=${unit}`, '--lines=8', '--no-pager'])
    throw new Error(
      `${member} on lab host ${on} did not become healthy within ${HEALTH_TIMEOUT_MS / 1000} s. Its log ends with:\n${stdout}`,
    )
  }
}

/**
 * Starts a shell that kills the hosts when this process exits, even on `kill -9`. The remaining resources are removed
 * by the next lab or by `quorate lab hosts down`. Returns a function that cancels the shell.
 */
function endWithThisProcess({ number }: HostsLabRecord): () => void {
  const group = controlGroup(labNames(number).group)
  group.create()
  const [directory = ''] = group.directories
  // A later lab may reuse the group name, so identify the group by its inode.
  return runOnProcessExit(END, [directory, String(statSync(directory).ino)])
}

const END = '[ "$(stat -c %i "$1" 2>/dev/null)" != "$2" ] || echo 1 >"$1/cgroup.kill"'

function refuseInUse(directory: string): void {
  const other = runningLabs().find((lab) => lab.directory === directory)
  if (other === undefined || other.owner?.pid === process.pid || !ownerLives(other)) return
  throw new Error(
    `Another hosts lab has been using ${directory} since ${other.since}. Stop it with \`quorate lab hosts down\`, or choose another directory.`,
  )
}

async function inTurn<From, To>(all: readonly From[], work: (each: From) => Promise<To>): Promise<To[]> {
  const done: To[] = []
  for (const each of all) done.push(await work(each))
  return done
}
