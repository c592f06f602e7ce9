import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { Answer } from '../../common/answer.ts'
import type { DataDirectory } from '../host/data-directories.ts'
import type { HostFacts } from '../host/facts.ts'
import type { PortState } from '../../host/inspect/ports.ts'

/** The facts about a host that a member may move to. */
export interface Destination {
  readonly member: string
  readonly host: string
  readonly from: string
  readonly layout: EtcdLayout
  readonly facts: HostFacts
  readonly sourceFacts: HostFacts
  /** What `etcd.binary.match` would do, if the run uses it. */
  readonly outlook?: { readonly changes: boolean; readonly answer: Answer }
  readonly dataBytes: number
  readonly freeFactor: number
  readonly inPlace?: DataDirectory
  readonly leftovers: readonly string[]
  /** Differences between the log directories of the two hosts, one sentence each. */
  readonly logs: readonly string[]
  /** The log directory, if the log is not in the data directory. */
  readonly log?: Pick<HostFacts, 'freeBytes' | 'parent'> & { readonly path: string; readonly bytes: number }
  /** The states of the client port and the peer port, tried from the host itself. */
  readonly ports: readonly PortState[]
  /** Problems with the configuration that etcd would get there, one sentence each. */
  readonly configuration: readonly string[]
  /** Problems with the certificates there, one sentence each. */
  readonly certificates: readonly string[]
  readonly clockSkewMs: number
  readonly clockWithinMs: number
  readonly ways: Connections
  /** Other hosts of the cluster that do not answer, with the error. */
  readonly silent: readonly { readonly host: string; readonly why: string }[]
}

interface Connections {
  /** The peers' ports, tried from the host. */
  readonly out: readonly Connection[]
  /** The host's peer port, tried from the peers. Left out if no listener could be started there. */
  readonly back?: readonly Connection[]
  readonly cannotListen?: string
}

interface Connection {
  readonly peer: string
  readonly state: PortState
}

/** Returns the problems of a move, one sentence each with what to do. Pure. */
export function judgeDestination(seen: Destination): readonly string[] {
  return [
    ...system(seen),
    ...programs(seen),
    ...directories(seen),
    ...disk(seen),
    ...ports(seen),
    ...clock(seen),
    ...seen.configuration,
    ...seen.certificates,
    ...network(seen),
    ...silence(seen),
  ]
}

function system({ host, from, facts, sourceFacts }: Destination): readonly string[] {
  if (facts.system === sourceFacts.system) return []
  return [
    `${host} is ${facts.system} and ${from} is ${sourceFacts.system}. Data can only move between hosts with the same system.`,
  ]
}

function programs({ host, from, layout, facts, sourceFacts, outlook }: Destination): readonly string[] {
  if (outlook && outlook.answer.is !== 'yes') return [outlook.answer.why]
  if (outlook?.changes) return []
  const needed = (['etcd', 'etcdctl', 'etcdutl'] as const).filter((name) => sourceFacts[name] !== undefined)
  return [
    ...(sourceFacts.etcd === undefined
      ? [
          `${from} has no etcd in ${layout.binDir}, so the versions cannot be compared. Correct binDir in the inventory.`,
        ]
      : []),
    ...needed
      .filter((name) => facts[name] === undefined)
      .map((name) => `${host} has no ${name} in ${layout.binDir}: install version ${sourceFacts[name]}.`),
    ...(facts.etcd !== undefined && sourceFacts.etcd !== undefined && facts.etcd !== sourceFacts.etcd
      ? [
          `${host} has etcd ${facts.etcd} in ${layout.binDir}, and the member runs ${sourceFacts.etcd}. Install the same version.`,
        ]
      : []),
  ]
}

function directories({ host, layout, inPlace, facts, log, logs }: Destination): readonly string[] {
  const owner = inPlace?.identity ? ` of member ${inPlace.identity.memberId}` : ''
  return [
    ...(inPlace?.unreadable === undefined ? [] : [inPlace.unreadable]),
    ...(inPlace && !inPlace.empty && inPlace.unreadable === undefined
      ? [
          `${host} already has a data directory${owner} at ${layout.dataDir}. Set it aside or choose another host.`,
        ]
      : []),
    ...parents(host, { path: layout.dataDir, parent: facts.parent }),
    ...(log ? parents(host, log) : []),
    ...(facts.workDir === 'readOnly'
      ? [`Quorate may not write to its work directory on ${host}. Correct workDir in the inventory.`]
      : []),
    ...logs,
  ]
}

function parents(
  host: string,
  { path, parent }: Pick<HostFacts, 'parent'> & { readonly path: string },
): readonly string[] {
  if (parent === 'absent')
    return [`${host} has no parent directory for ${path}. Create it, with etcd's user as owner.`]
  if (parent === 'writable') return []
  return [
    `Quorate may not write to the parent directory of ${path} on ${host}. Allow its user to write there or to use sudo.`,
  ]
}

function disk({ host, facts, dataBytes, freeFactor, log }: Destination): readonly string[] {
  const lacks = (freeBytes: number, bytes: number, where = '') => {
    const needed = Math.ceil(bytes * freeFactor)
    if (freeBytes >= needed) return []
    return [
      `${host} has ${mib(freeBytes)} free${where}, and ${mib(needed)} are needed (${freeFactor} times the ${mib(bytes)} of the member). Free some disk space.`,
    ]
  }
  return [
    ...lacks(facts.freeBytes, dataBytes),
    ...(log ? lacks(log.freeBytes, log.bytes, ` for ${log.path}`) : []),
  ]
}

function mib(bytes: number): string {
  return `${Math.round(bytes / 1024 / 1024)} MiB`
}

function ports({ host, layout, ports: states }: Destination): readonly string[] {
  const named = [
    ['client', layout.clientPort, states[0]],
    ['peer', layout.peerPort, states[1]],
  ] as const
  const taken = named.filter(([, , state]) => state === 'open')
  const unknown = named.some(([, , state]) => state === 'unknown')
  return [
    ...taken.map(
      ([kind, port]) =>
        `Another process listens on the ${kind} port ${port} of ${host}. End it, or correct the port in the inventory.`,
    ),
    ...(unknown ? [`${host} has no program that can test a port. Install bash, nc, python3 or perl.`] : []),
  ]
}

const mostSkewMs = 1000

function clock({ host, from, clockSkewMs, clockWithinMs }: Destination): readonly string[] {
  if (Math.abs(clockSkewMs) <= mostSkewMs + clockWithinMs) return []
  const off = `${Math.abs(clockSkewMs)} ms ${clockSkewMs > 0 ? 'ahead of' : 'behind'}`
  return [`The clock of ${host} is ${off} that of ${from}. At most 1 s is allowed. Set the clock (NTP).`]
}

function network({ host, layout, ways }: Destination): readonly string[] {
  const closed = ({ state }: Connection) => state !== 'open'
  return [
    ...ways.out
      .filter(closed)
      .map(
        ({ peer }) => `${host} cannot connect to the peer port of ${peer}. Open the port in the firewall.`,
      ),
    ...(ways.back ?? [])
      .filter(closed)
      .map(
        ({ peer }) =>
          `${peer} cannot connect to the peer port ${layout.peerPort} of ${host}, although it is open there. Open the port in the firewall.`,
      ),
    ...(ways.cannotListen === undefined ? [] : [ways.cannotListen]),
  ]
}

/** Reports unreachable hosts, because the start on the new host would be refused after the member was stopped. */
function silence({ silent, host: to }: Destination): readonly string[] {
  return silent.map(
    ({ host, why }) =>
      `${host} does not answer (${why}), and may have data of the member. etcd would not be started on ${to}. Bring ${host} back. If it will certainly never start again, remove it from the inventory.`,
  )
}
