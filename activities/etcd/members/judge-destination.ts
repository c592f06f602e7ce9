import type { Answer } from '../../common/answer.ts'
import {
  type TargetHost,
  whyClockOff,
  whyPortsTaken,
  whyTooFull,
  whyUnwritable,
} from '../host/target-host.ts'
import type { HostFacts } from '../host/facts.ts'
import { hasData } from '../host/data-directories.ts'
import { problemsOf } from '../../common/problems.ts'

/** The facts about a host that a member may move to. */
export interface Destination extends TargetHost {
  /** The version of etcd that its service would start; "" without one. */
  readonly version: string
  /** The present host of the member. */
  readonly source: Pick<Destination, 'host' | 'facts' | 'clock' | 'version'>
  /** What `etcd.binary.match` would do, if the run uses it. */
  readonly outlook?: { readonly changes: boolean; readonly answer: Answer } | undefined
  /** The data directory, and that of a log outside of it. `bytes` is what the member has there now. */
  readonly places: readonly { readonly path: string; readonly bytes: number; readonly facts: HostFacts }[]
  readonly freeFactor: number
  /** The peers whose peer port the host does not reach. */
  readonly unreached: readonly string[]
  /** The peers that do not reach its peer port. */
  readonly blocked: readonly string[]
  /** Problems in its configuration, certificates and log directory, one sentence each. */
  readonly obstacles: readonly string[]
  /** Other hosts of the cluster that do not answer, with the error. */
  readonly silent: readonly { readonly host: string; readonly why: string }[]
}

/** Returns the problems of a move, one sentence each with what to do. Pure. */
export function judgeDestination(seen: Destination): string[] {
  const { host, layout, facts, dirs, source } = seen
  const data = hasData(dirs, host)
  const owner = dirs.inPlace?.identity ? ` of member ${dirs.inPlace.identity.memberId}` : ''
  const problems = problemsOf(
    facts.system !== source.facts.system &&
      `${host} is ${facts.system} and ${source.host} is ${source.facts.system}. Data can only move between hosts with the same system.`,
    programProblems(seen),
    data.is === 'unknown' && data.why,
    data.is === 'yes' &&
      `${host} already has a data directory${owner} at ${layout.dataDir}. Set it aside or choose another host.`,
    seen.places.map(({ path, bytes, facts }) => [
      facts.parent === 'absent' &&
        `${host} has no parent directory for ${path}. Create it, with etcd's user as owner.`,
      whyUnwritable(host, path, facts),
      whyTooFull(host, path, facts, Math.ceil(bytes * seen.freeFactor)),
    ]),
    whyPortsTaken(seen),
    whyClockOff(seen, source),
    seen.obstacles,
    seen.unreached.map(
      (peer) => `${host} cannot connect to the peer port of ${peer}. Open the port in the firewall.`,
    ),
    seen.blocked.map(
      (peer) =>
        `${peer} cannot connect to the peer port ${layout.peerPort} of ${host}, although it is open there. Open the port in the firewall.`,
    ),
    // The start on the new host would be refused after the member was stopped.
    seen.silent.map(
      ({ host: other, why }) =>
        `${other} does not answer (${why}), and may have data of the member. etcd would not be started on ${host}. Bring ${other} back. If it will certainly never start again, remove it from the inventory.`,
    ),
  )
  return [...new Set(problems)]
}

function programProblems({ host, layout, facts, version, source, outlook }: Destination): readonly string[] {
  if (outlook && (outlook.changes || outlook.answer.is !== 'yes')) return problemsOf(outlook.answer)
  // The test of the peer port needs an etcd in binDir, also if the service starts another one.
  const needed = { ...source.facts, etcd: source.version }
  const missing = (['etcd', 'etcdctl', 'etcdutl'] as const).filter((name) => needed[name] && !facts[name])
  return problemsOf(
    source.version === '' &&
      `The version of etcd on ${source.host} is unknown, so the versions cannot be compared. Correct binDir or service in the inventory.`,
    missing.map((name) => `${host} has no ${name} in ${layout.binDir}: install version ${needed[name]}.`),
    source.version !== '' &&
      version !== source.version &&
      !missing.includes('etcd') &&
      `${host} would start ${version ? `etcd ${version}` : 'an unknown version of etcd'}, and the member runs ${source.version}. Install the same version.`,
  )
}
