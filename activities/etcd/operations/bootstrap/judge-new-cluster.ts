import { certificateProblems } from '../../../host/inspect/judge-certificate.ts'
import { noUpload } from '../../config/binaries/can-stage.ts'
import type { PkiSeen } from './pki.ts'
import { pkiFiles } from './plan.ts'
import { type BootstrapFacts, isUnused } from './preconditions.ts'
import {
  type TargetHost,
  whyClockOff,
  whyPortsTaken,
  whyTooFull,
  whyUnwritable,
} from '../../access/host/target-host.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { imageAllows } from '../../config/binaries/next-version.ts'
import { problemsOf } from '../../../common/problems.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** Certificates must be valid for at least one more day. */
const dayMs = 86_400_000

const leastFreeBytes = 512 * 1024 * 1024

/** The observed state of a host for a new cluster: either a member's host or a spare. */
export interface BareHost {
  readonly host: string
  readonly layout: EtcdLayout
  /** Absent for a spare. */
  readonly member?: string | undefined
  /** Why the host could not be checked. If set, `seen` is absent. */
  readonly unreachable?: string
  readonly seen?: Seen
}

export interface Seen extends TargetHost, BootstrapFacts {
  /** The etcd version that the host's service would start; "" if there is none. */
  readonly version: string
  /** `absent` means that systemd has no such unit. */
  readonly service: 'stopped' | 'running' | 'absent' | { readonly unknown: string }
  /** Absent if TLS is not used. */
  readonly pki?: PkiSeen | undefined
  /** True if the requested version is in the host's versionsDir. */
  readonly staged: boolean
}

export interface NewCluster {
  readonly cluster: Cluster
  readonly hosts: readonly BareHost[]
  /** The requested version; "" for the installed one. */
  readonly version: string
  /** True if the worker has that version to upload. */
  readonly uploadable: boolean
  readonly needsDiscoveryService: boolean
  readonly acknowledgeNoTls: boolean
  readonly nowMs: number
}

/** Returns the problems that prevent creating the cluster, each as a sentence that includes the fix. */
export function judgeNewCluster(asked: NewCluster): readonly string[] {
  const members = asked.hosts.flatMap(({ member, seen }) => (member !== undefined && seen ? [seen] : []))
  // Compare against the median, so that a single wrong clock is reported rather than all the others.
  const median = members.toSorted((a, b) => a.clock.ms - b.clock.ms)[Math.floor((members.length - 1) / 2)]
  const version = asked.version || (members[0]?.version ?? '')
  return problemsOf(
    asked.cluster.auth &&
      `A new cluster has no users yet. Remove \`auth\` from ${asked.cluster.name} in the inventory until you have created its user.`,
    !asked.acknowledgeNoTls && whyOpen(asked.hosts),
    asked.hosts.map(hostProblems),
    asked.hosts.map(
      ({ member, seen }) =>
        member === undefined && seen?.pki && pkiProblems(seen.pki, seen.layout.address, asked.nowMs),
    ),
    members.map((seen) => memberProblems(seen, asked.nowMs)),
    asked.version === '' ? whyNotInstalled(members) : members.map((seen) => whyNotObtainable(seen, asked)),
    asked.needsDiscoveryService &&
      /^3\.[0-5]\./.test(version) &&
      `etcd ${version} does not support v3 discovery, which was added in 3.6. Use 3.6 or later, or choose another discovery method.`,
    median && members.map((seen) => whyClockOff(seen, median)),
  )
}

/** A peer port without TLS is as open as a client port, because it accepts raft messages from anyone. */
function whyOpen(hosts: readonly BareHost[]): string | false {
  const open = hosts.filter(
    ({ member, layout }) => member !== undefined && [layout.scheme, layout.peerScheme].includes('http'),
  )
  return (
    open.length > 0 &&
    `etcd would run without TLS on ${open.map(({ host }) => host).join(', ')}, so anyone who can reach it could read and change its data. Set etcd.scheme to https and the cluster's tls files in the inventory, remove any etcd.peerScheme, and provide the members' certificates. To go without TLS, add --input acknowledgeNoTls=true. See "Confirm a new cluster without TLS" in CHANGELOG.md.`
  )
}

/** Returns signs of an existing cluster on a host. Spares are checked too, because they may also hold its data. */
function hostProblems({ host, layout, member, unreachable, seen }: BareHost): readonly string[] {
  const advice = member === undefined ? ' Bring it back online or remove it from the spares.' : ''
  return problemsOf(
    serviceManager(layout.service).isSetUpByKubeadm &&
      `${host} is configured to run etcd as a static pod, so the cluster must be created with kubeadm. Run \`kubeadm init\`, then \`kubeadm join --control-plane\`.`,
    unreachable !== undefined && `${host} could not be checked: ${unreachable}${advice}`,
    seen && isUnused(seen),
    seen?.service === 'running' && `etcd is already running on ${host}. Stop it first.`,
    seen && !seen.answers && whyPortsTaken(seen),
  )
}

function memberProblems({ host, layout, facts, service, pki }: Seen, nowMs: number): readonly string[] {
  return problemsOf(
    typeof service === 'object' && service.unknown,
    whyUnwritable(host, layout.dataDir, facts),
    whyTooFull(host, layout.dataDir, facts, leastFreeBytes),
    pki && pkiProblems(pki, layout.address, nowMs),
  )
}

function pkiProblems({ directory, on, files }: PkiSeen, address: string, nowMs: number): readonly string[] {
  const missing = pkiFiles.filter((name) => !files.has(name))
  if (missing.length > 0)
    return [
      `${directory}${on} is missing ${missing.join(', ')}. Add the missing files or correct the certificate inputs.`,
    ]
  const file = (name: string) => ({ where: `${directory}/${name}${on}`, pem: files.get(name) ?? '' })
  return ['server.crt', 'peer.crt'].flatMap((name) =>
    certificateProblems({ ...file(name), address, nowMs, spareMs: dayMs, authority: file('ca.crt') }),
  )
}

function whyNotObtainable(seen: Seen, { cluster, version, uploadable }: NewCluster): readonly string[] {
  const host = { name: seen.host, layout: seen.layout }
  return problemsOf(
    imageAllows(host, seen.version, version),
    !seen.staged &&
      !uploadable &&
      `${seen.host} does not have etcd ${version}, and ${noUpload(cluster, version)}.`,
  )
}

function whyNotInstalled(members: readonly Seen[]): readonly string[] {
  const missing = members.filter(({ facts, version }) => facts.etcd === undefined || version === '')
  if (missing.length > 0)
    return missing.map(
      ({ host, layout, facts }) =>
        `${host} has no etcd ${facts.etcd ? 'that its service can start' : `in ${layout.binDir}`}. Install etcd or specify a version to upload.`,
    )
  return problemsOf(
    new Set(members.map(({ version }) => version)).size > 1 &&
      `The hosts have different versions of etcd (${members.map(({ host, version }) => `${host} ${version}`).join(', ')}). Install the same version on all hosts or specify a version.`,
  )
}
