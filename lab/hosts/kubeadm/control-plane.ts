import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { EtcdBinaries } from '../../programs/binaries.ts'
import type { KubernetesPrograms } from '../../programs/kubernetes-programs.ts'
import { runCommand } from '../../programs/run-command.ts'
import { fillDisk, machinePaths } from '../disks.ts'
import { dataDir, type EtcdFlags, peerUrlOf } from '../member.ts'
import { hostAndPort } from '../names.ts'
import { authorityIn } from '../pki.ts'
import type { HostsLabRecord, RecordedHost } from '../record.ts'
import type { ImageStore } from './image-store.ts'
import { apiServerPort, initWithout, type KubeadmSettings, runKubeadm } from './kubeadm.ts'
import { asKubeadm137 } from './newer-manifest.ts'
import { controlPlaneName, manifests } from './node-files.ts'

/** The binaries and images for kubeadm hosts. */
export interface KubernetesParts {
  readonly programs: KubernetesPrograms
  readonly images: ImageStore
  readonly hasControllers: boolean
  /** The version that the members run. */
  readonly etcd: EtcdBinaries
}

/** The cluster administrator's kubeconfig for use on this machine, relative to the lab's directory. */
export const adminConfig = 'admin.conf'

/**
 * Runs kubeadm to write the certificates, manifests and configuration of all hosts before they boot. The result is
 * equivalent to `kubeadm init` on the first host and `kubeadm join --control-plane` on the others. `etcdFlags` are
 * additional flags for each member.
 */
export async function writeControlPlane(
  lab: HostsLabRecord,
  parts: KubernetesParts,
  etcdFlags: EtcdFlags,
): Promise<void> {
  const authority = await writeAuthority(lab, parts)
  const members = Object.values(lab.members)
  const hosts = lab.hosts.filter(({ kind }) => kind === 'kubeadm')
  await Promise.all(
    hosts.map(async (host) => {
      const { upper } = machinePaths(lab.directory, host.name)
      const isMember = members.includes(host.name)
      const share = (...names: readonly string[]) => {
        for (const name of names) copy(join(authority, name), join(upper, 'etc/kubernetes/pki', name))
      }
      if (isMember) {
        share(...sharedFiles)
        await writeMember(lab, host, parts, etcdFlags)
      } else {
        share('ca.crt', 'ca.key')
        await writeSpare(lab, host, parts)
      }
      await fillDisk(lab.directory, host.name, { containerd: parts.images.containerd })
    }),
  )
}

/**
 * Creates the CAs and the administrator's kubeconfig on this machine. As in every lab, etcd's CA and a client
 * certificate go in `pki/`. Returns the directory that contains the CAs.
 */
async function writeAuthority(lab: HostsLabRecord, parts: KubernetesParts): Promise<string> {
  const [first] = lab.hosts
  if (first === undefined) throw new Error('A lab requires at least one host.')
  const root = join(lab.directory, 'kubernetes')
  const settings = { ...settingsOf(lab, first, parts), endpoint: first.address }
  const filesOfHosts = ['etcd', 'control-plane', 'kubelet-start']
  await runKubeadm(parts.programs.kubeadm, root, settings, initWithout(...filesOfHosts))
  const made = join(root, 'etc/kubernetes')
  const pki = join(lab.directory, 'pki')
  copy(join(made, 'super-admin.conf'), join(lab.directory, adminConfig))
  for (const name of ['ca.crt', 'ca.key']) copy(join(made, 'pki/etcd', name), join(pki, name))
  await authorityIn(pki).issue(join(pki, 'client'), { commonName: 'quorate', names: [] })
  return join(made, 'pki')
}

/**
 * Writes the files of a control plane node. As with kubeadm, the node's etcd manifest only lists the members that
 * existed when the host joined. Members without data could not form a cluster from such manifests. Each data
 * directory is therefore restored from a snapshot with the full membership.
 */
async function writeMember(
  lab: HostsLabRecord,
  host: RecordedHost,
  parts: KubernetesParts,
  etcdFlags: EtcdFlags,
): Promise<void> {
  const { upper } = machinePaths(lab.directory, host.name)
  const members = Object.entries(lab.members).map(([name, on]) => ({ name, on, url: peerUrlOf(lab, on) }))
  const clusterOf = (some: typeof members) => some.map(({ name, url }) => `${name}=${url}`).join(',')
  const earlier = members.findIndex(({ on }) => on === host.name)
  const joining = {
    'initial-cluster': clusterOf(members.slice(0, earlier + 1)),
    'initial-cluster-state': 'existing',
  }
  const settings = {
    ...settingsOf(lab, host, parts),
    etcdFlags: { ...etcdFlags, ...(earlier > 0 && joining) },
  }
  const without = parts.hasControllers ? [] : ['control-plane/controller-manager']
  await runKubeadm(parts.programs.kubeadm, upper, settings, initWithout(...without))
  const manifest = join(upper, manifests, 'etcd.yaml')
  if (parts.etcd.version.startsWith('3.7.'))
    writeFileSync(manifest, asKubeadm137(readFileSync(manifest, 'utf8')))
  const member = {
    name: host.name,
    'data-dir': join(upper, dataDir),
    'initial-cluster': clusterOf(members),
    'initial-advertise-peer-urls': peerUrlOf(lab, host.name),
  }
  const flags = Object.entries(member).map(([flag, value]) => `--${flag}=${value}`)
  const { etcdutl = '' } = parts.etcd
  await runCommand(etcdutl, ['snapshot', 'restore', parts.images.emptySnapshot, ...flags], {
    timeoutMs: 60_000,
  })
}

/** Writes the files of a node that is not part of the control plane. Its kubelet has no static pods. */
async function writeSpare(lab: HostsLabRecord, host: RecordedHost, parts: KubernetesParts): Promise<void> {
  const { upper } = machinePaths(lab.directory, host.name)
  mkdirSync(join(upper, manifests), { recursive: true })
  const settings = settingsOf(lab, host, parts)
  for (const phase of [['kubeconfig', 'kubelet'], ['kubelet-start']])
    await runKubeadm(parts.programs.kubeadm, upper, settings, ['init', 'phase', ...phase])
  rmSync(join(upper, 'etc/kubernetes/pki/ca.key'))
  // kubeadm points the kubelet at a local API server, which a spare lacks. Source: kubeadm's
  // `ControlPlaneKubeletLocalMode` feature.
  const kubeconfig = join(upper, 'etc/kubernetes/kubelet.conf')
  const own = hostAndPort(host.address, apiServerPort)
  const text = readFileSync(kubeconfig, 'utf8')
  writeFileSync(kubeconfig, text.replace(own, hostAndPort(controlPlaneName, apiServerPort)))
}

const settingsOf = (
  { cluster }: HostsLabRecord,
  host: RecordedHost,
  { programs, etcd }: KubernetesParts,
): KubeadmSettings => ({
  host,
  cluster,
  version: programs.version,
  etcdVersion: etcd.version,
  endpoint: controlPlaneName,
})

/**
 * The files under `/etc/kubernetes/pki` that all control plane nodes share. Source: Kubernetes documentation, "Creating
 * Highly Available Clusters with kubeadm", "Manual certificate distribution".
 */
const sharedFiles = [
  'ca.crt',
  'ca.key',
  'sa.key',
  'sa.pub',
  'front-proxy-ca.crt',
  'front-proxy-ca.key',
  'etcd/ca.crt',
  'etcd/ca.key',
]

function copy(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true })
  copyFileSync(from, to)
}
