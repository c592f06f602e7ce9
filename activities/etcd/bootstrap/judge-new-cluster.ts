import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { DataDirectory } from '../host/data-directories.ts'
import type { ClockOffset, HostFacts } from '../host/facts.ts'
import { certificateProblems } from '../../host/inspect/judge-certificate.ts'
import type { PortState } from '../../host/inspect/ports.ts'
import type { PkiSeen } from './pki.ts'

/** Certificates must be valid for at least one more day. */
const dayMs = 86_400_000

/** The facts about a host for a new cluster: the host of a member, or a spare. */
export interface BareHost {
  readonly host: string
  readonly layout: EtcdLayout
  /** Missing on a spare. */
  readonly member?: string
  /** Why the host could not be checked. `seen` is missing then. */
  readonly unreachable?: string
  readonly seen?: Seen
}

export interface Seen {
  readonly facts: HostFacts
  readonly inPlace?: DataDirectory
  /** `absent` means that systemd has no such unit. */
  readonly service: 'stopped' | 'running' | 'absent' | { readonly unknown: string }
  /** State of the client port and the peer port, checked on the host itself. */
  readonly ports: readonly PortState[]
  readonly clock: ClockOffset
  /** The member that answers the worker on the client port. */
  readonly answers?: { readonly memberId: string; readonly clusterId: string }
  /** Missing without TLS. */
  readonly pki?: PkiSeen
  /** True if the wanted version is in its versionsDir. */
  readonly staged: boolean
}

export interface NewCluster {
  readonly cluster: Cluster
  readonly hosts: readonly BareHost[]
  /** The wanted version; "" for the installed one. */
  readonly version: string
  /** True if the worker has that version to upload. */
  readonly uploadable: boolean
  readonly needsDiscoveryService: boolean
  /** Returns the place of a host's certificates, for messages. */
  readonly pkiOf: (host: string) => string
  readonly nowMs: number
}

/** Returns what prevents a new cluster and what to do about it, one sentence each. Pure. */
export function judgeNewCluster(asked: NewCluster): readonly string[] {
  const members = asked.hosts.filter(({ member }) => member !== undefined)
  return [
    asked.cluster.auth &&
      `A new cluster has no users yet: remove \`auth\` of ${asked.cluster.name} from the inventory until you have created its user.`,
    ...asked.hosts.flatMap(hostProblems),
    ...members.flatMap((host) => (host.seen ? memberProblems(asked, host, host.seen) : [])),
    ...versions(asked, members),
    ...clocks(members),
  ].filter(isProblem)
}

const isProblem = (text: unknown): text is string => typeof text === 'string'

/** Returns signs of an existing cluster on a host. Spares are checked as well, because they may have its data. */
function hostProblems({ host, layout, member, unreachable, seen }: BareHost): readonly string[] {
  if (unreachable !== undefined) {
    const advice = member === undefined ? ' Bring it back, or take it out of the spares.' : ''
    return [`${host} could not be checked: ${unreachable}${advice}`]
  }
  if (!seen) return []
  const { inPlace, service, ports, answers } = seen
  const whose = inPlace?.identity
    ? `data of member ${inPlace.identity.memberId} of cluster ${inPlace.identity.clusterId}`
    : 'something'
  const taken = [layout.clientPort, layout.peerPort].filter((_, index) => ports[index] === 'open')
  return [
    answers &&
      `Member ${answers.memberId} of cluster ${answers.clusterId} answers on ${host}: there is a cluster already. Remove it first.`,
    inPlace?.unreadable !== undefined && `It is unknown whether ${host} has data: ${inPlace.unreadable}`,
    inPlace?.empty === false &&
      inPlace.unreadable === undefined &&
      `${host} has ${whose} in ${layout.dataDir}, which a new cluster would replace. Set it aside if it is certain that nobody needs it.`,
    service === 'running' && `etcd runs on ${host} already: stop it first.`,
    taken.length > 0 &&
      !answers &&
      `A process listens on port ${taken.join(' and ')} of ${host}: stop it, or correct the ports in the inventory.`,
  ].filter(isProblem)
}

const leastFreeBytes = 512 * 1024 * 1024

function memberProblems(asked: NewCluster, { host, layout }: BareHost, seen: Seen): readonly string[] {
  const { facts, service, ports, pki } = seen
  return [
    typeof service === 'object' && service.unknown,
    ports.includes('unknown') &&
      `${host} has no program to check a port with: install bash, nc, python3 or perl.`,
    facts.parent === 'readOnly' &&
      `Quorate may not write to the parent directory of ${layout.dataDir} on ${host}: give its user the permission, or sudo.`,
    facts.workDir === 'readOnly' &&
      `Quorate may not write to its work directory on ${host}: correct workDir in the inventory.`,
    facts.freeBytes < leastFreeBytes &&
      `${host} has ${Math.round(facts.freeBytes / 1024 / 1024)} MiB free for ${layout.dataDir}, and needs 512 MiB: make room.`,
    ...(pki ? certificates(asked, host, layout, pki) : []),
  ].filter(isProblem)
}

function certificates(
  { pkiOf, nowMs }: NewCluster,
  host: string,
  { address }: EtcdLayout,
  { missing, texts }: PkiSeen,
): readonly string[] {
  const where = pkiOf(host)
  if (missing.length > 0)
    return [`${where} lacks ${missing.join(', ')}: put them there, or correct the inputs about certificates.`]
  return (['server.crt', 'peer.crt'] as const).flatMap((name) =>
    certificateProblems({
      where: `${where}/${name}`,
      pem: texts[name] ?? '',
      address,
      nowMs,
      spareMs: dayMs,
      authority: { where: `${where}/ca.crt`, pem: texts['ca.crt'] ?? '' },
    }),
  )
}

function versions(
  { version, uploadable, needsDiscoveryService, cluster }: NewCluster,
  members: readonly BareHost[],
): readonly string[] {
  const known = members.flatMap(({ host, layout, seen }) => (seen ? [{ host, layout, ...seen }] : []))
  const tooOld = (etcd: string) =>
    needsDiscoveryService && /^3\.[0-5]\./.test(etcd)
      ? [
          `etcd ${etcd} has no discovery by the v3 API, which came with 3.6: use 3.6 or later, or another discovery.`,
        ]
      : []
  if (version !== '') {
    const source =
      cluster.binaries === undefined
        ? `the inventory has no \`binaries\` for ${cluster.name}`
        : `${cluster.binaries}/${version} is not on the worker's machine`
    const unplaced = known.filter(({ layout }) => layout.versionsDir === undefined)
    const unstaged = known.filter(({ staged }) => !staged && !uploadable)
    return [
      ...unplaced.map(
        ({ host }) =>
          `The inventory has no versionsDir for ${host}: set it under \`etcd\`, or leave the version out.`,
      ),
      ...unstaged.map(({ host }) => `${host} has no etcd ${version}, and ${source}.`),
      ...tooOld(version),
    ]
  }
  const found = new Set(known.map(({ facts }) => facts.etcd ?? ''))
  const missing = known.filter(({ facts }) => facts.etcd === undefined)
  if (missing.length > 0)
    return missing.map(
      ({ host, layout }) =>
        `${host} has no etcd in ${layout.binDir}: install it, or give a version to upload.`,
    )
  if (found.size > 1)
    return [
      `The hosts have different versions of etcd (${known.map(({ host, facts }) => `${host} ${facts.etcd}`).join(', ')}): install the same version on all, or give the version.`,
    ]
  return tooOld([...found][0] ?? '')
}

const mostSkewMs = 1000

/** Compares every clock with the median, so that one wrong clock is reported and not all the others. */
function clocks(members: readonly BareHost[]): readonly string[] {
  const all = members.flatMap(({ host, seen }) => (seen ? [{ host, ...seen.clock }] : []))
  const median = all.toSorted((a, b) => a.ms - b.ms)[Math.floor((all.length - 1) / 2)]
  if (!median) return []
  return all.flatMap(({ host, ms, withinMs }) => {
    const skew = ms - median.ms
    if (Math.abs(skew) <= mostSkewMs + withinMs + median.withinMs) return []
    return [
      `The clock of ${host} is ${Math.abs(Math.round(skew))} ms ${skew > 0 ? 'ahead of' : 'behind'} that of ${median.host}, and at most 1 s is allowed: synchronize it (NTP).`,
    ]
  })
}
