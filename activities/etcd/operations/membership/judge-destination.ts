import type { FindingCode } from '../../findings/explain.ts'
import type { Answer } from '../../../common/answer.ts'
import {
  type TargetHost,
  whyClockOff,
  whyPortsTaken,
  whyTooFull,
  whyUnwritable,
} from '../../access/host/target-host.ts'
import { binariesNeededBy, type HostFacts } from '../../access/host/facts.ts'
import { hasData } from '../../access/host/data-directories.ts'
import { problemsOf } from '../../../common/problems.ts'
import { type Finding, manualRemedy } from '../../../engine/action/finding.ts'

/** Facts about a candidate destination host for a member. */
export interface Destination extends TargetHost {
  /** The etcd version that the host's service would start; "" if there is none. */
  readonly version: string
  /** The member's current host. */
  readonly source: Pick<Destination, 'host' | 'facts' | 'clock' | 'version'>
  /** What `etcd.binary.match` would do, if the run uses it. */
  readonly outlook?: { readonly changes: boolean; readonly answer: Answer } | undefined
  /**
   * The data directory, and the WAL directory if separate. `bytes` is the space that the member currently uses there.
   */
  readonly places: readonly { readonly path: string; readonly bytes: number; readonly facts: HostFacts }[]
  readonly freeFactor: number
  /** The peers whose peer port the host cannot reach. */
  readonly unreached: readonly string[]
  /** The peers that cannot reach the host's peer port. */
  readonly blocked: readonly string[]
  /** Problems with the host's configuration, certificates and WAL directory, one sentence each. */
  readonly obstacles: readonly string[]
  /** Other hosts of the cluster that are unreachable, with the error. */
  readonly silent: readonly { readonly host: string; readonly why: string }[]
}

/** Returns what would prevent a move, under the codes that etcd-inspect uses for the same faults. */
export function judgeDestination(seen: Destination, at = new Date().toISOString()): Finding[] {
  const all = Object.entries(problemsByCode(seen)).flatMap(([code, problems]) =>
    problems.map((message) => [message, code] as const),
  )
  return [...new Map(all)].map(([message, code]) => ({
    code,
    severity: 'urgent',
    member: '',
    host: seen.host,
    message,
    evidence: [{ fact: 'host', value: seen.host, at }],
    remedy: manualRemedy,
    alternatives: [],
  }))
}

function problemsByCode(seen: Destination): Partial<Record<FindingCode, readonly string[]>> {
  const { host, layout, facts, dirs, source } = seen
  const data = hasData(dirs, host)
  const owner = dirs.inPlace?.identity ? ` of member ${dirs.inPlace.identity.memberId}` : ''
  return {
    'inventory-host-differs': problemsOf(
      facts.system !== source.facts.system &&
        `${host} is ${facts.system}, but ${source.host} is ${source.facts.system}. Data can only be moved between hosts with the same operating system and architecture.`,
      programProblems(seen),
      data.is === 'unknown' && data.why,
      seen.places.map(({ path, facts }) => [
        facts.parent === 'absent' &&
          `The parent directory of ${path} does not exist on ${host}. Create it, or mount its disk.`,
        whyUnwritable(host, path, facts),
      ]),
    ),
    'inventory-spare-in-use': problemsOf(
      data.is === 'yes' &&
        `${host} already has a data directory${owner} at ${layout.dataDir}. Move it aside or choose another host.`,
      whyPortsTaken(seen),
    ),
    'disk-low': seen.places.flatMap(({ path, bytes, facts }) =>
      whyTooFull(host, path, facts, Math.ceil(bytes * seen.freeFactor)),
    ),
    'clocks-differ': whyClockOff(seen, source),
    'next-start-fails': seen.obstacles,
    'peer-port-closed': problemsOf(
      seen.unreached.map(
        (peer) => `${host} cannot connect to the peer port of ${peer}. Open the port in the firewall.`,
      ),
      seen.blocked.map(
        (peer) =>
          `${peer} cannot connect to peer port ${layout.peerPort} on ${host}, although the port is open on that host. Open the port in the firewall.`,
      ),
    ),
    // Report unreachable hosts now, or the start on the new host would be refused after the member had been stopped.
    'host-unreachable': seen.silent.map(
      ({ host: other, why }) =>
        `${other} is unreachable (${why}) and may have a copy of the member's data, so etcd would not be started on ${host}. Bring ${other} back online. If you are certain that it will never start again, remove it from the inventory.`,
    ),
  }
}

function programProblems({ host, layout, facts, version, source, outlook }: Destination): readonly string[] {
  if (outlook && (outlook.changes || outlook.answer.is !== 'yes')) return problemsOf(outlook.answer)
  // The peer port test needs an etcd binary in binDir, even if the service starts a different one.
  const needed = { ...source.facts, etcd: source.version }
  const missing = binariesNeededBy(source.version).filter((name) => needed[name] && !facts[name])
  return problemsOf(
    source.version === '' &&
      `Could not determine the etcd version on ${source.host}, so the versions cannot be compared. Fix binDir or service in the inventory.`,
    missing.map((name) => `${host} has no ${name} in ${layout.binDir}. Install version ${needed[name]}.`),
    source.version !== '' &&
      version !== source.version &&
      !missing.includes('etcd') &&
      `${host} would start ${version ? `etcd ${version}` : 'an unknown version of etcd'}, but the member runs ${source.version}. Install the same version.`,
  )
}
