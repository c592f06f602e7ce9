import { judgeSetup } from './inventory.ts'
import {
  explain,
  type RuleFinding,
  found,
  upkeep,
  type FindingCode,
  type FindingContext,
} from '../../findings/explain.ts'
import { lostCopies } from '../../backup/history/copy.ts'
import { run } from '../../findings/remedies.ts'
import type { Observation } from '../observe/observation.ts'
import { withHazardsFirst } from './hazards.ts'
import { judgeHistory } from './history.ts'
import { backupFindings } from './backups.ts'
import { judgeDisks, judgeHosts, judgeLeftovers, judgeOldQuorum, nextStartFindings } from './hosts.ts'
import { judgeEnded } from './member-down.ts'
import { judgeClosed, judgeMembers } from './members.ts'
import { judgePeering, judgePorts } from './peers.ts'
import { judgeSpace } from './quota.ts'
import { judgeOutage, judgeSplit } from './recovery.ts'
import { hasEnded, isUnmounted } from './standing.ts'
import { judgeSize, judgeVersions } from './versions.ts'
import { type Finding, manualRemedy } from '../../../engine/action/finding.ts'
import { judgePatroni } from './patroni.ts'
import { diagnoseManaged } from './managed.ts'

/** Applies all rules to an observation. Returns the findings in the order in which they should be handled. */
export function diagnose(seen: Observation, sshLine?: FindingContext['sshLine']): readonly Finding[] {
  if (seen.managed) return diagnoseManaged(seen, seen.managed, findingContextOf(seen))
  const rules = seen.quorum.lost === 'no' ? withQuorum : withoutQuorum
  const others = seen.etcd.split ? [judgeSplit(seen)] : rules(seen)
  const loss = seen.quorum.lost === 'no' ? judgeHistory(seen) : undefined
  // The other remedies assume that the served data is right, and could discard the copy that is.
  const beside = others.filter((one) => one.code !== 'member-host-unreachable' && !blamesLostCopy(seen, one))
  const applying = loss ? [loss, ...beside.map((one) => ({ ...one, remedies: [] }))] : others
  const all = [...judgeOldQuorum(seen), ...withHazardsFirst(seen, applying)].map((one) =>
    explain(one, findingContextOf(seen, sshLine)),
  )
  const urgent = all.filter(({ severity }) => severity === 'urgent')
  // Runbooks refuse a cluster that has problems, so a problem that no rule explains must still be reported.
  const unexplained = (urgent.length > 0 ? [] : seen.etcd.findings).map((one): Finding => ({
    ...one,
    severity: seen.etcd.healthy ? 'upkeep' : 'urgent',
    remedy: manualRemedy,
  }))
  // An urgent finding often explains a difference, and editing the inventory would then be the wrong remedy.
  const differences = (urgent.length > 0 ? [] : seen.hosts)
    .flatMap((host) => judgeSetup(seen, host))
    .map((one) => explain(upkeep(one), findingContextOf(seen)))
  return [...urgent, ...unexplained, ...all.filter(({ severity }) => severity === 'upkeep'), ...differences]
}

/** The messages of these findings call a member's data the wrong one, or tell the operator to get rid of it. */
const blaming: ReadonlySet<FindingCode> = new Set([
  'member-of-other-cluster',
  'member-data-foreign',
  'member-diverged',
  'member-has-other-writes',
] as const)

const blamesLostCopy = ({ history }: Observation, { code, evidence }: RuleFinding): boolean =>
  blaming.has(code) &&
  lostCopies(history).some(({ kind, host }) => kind === 'member' && host === evidence['host'])

function withQuorum(seen: Observation): readonly RuleFinding[] {
  // A port that is already wrong has its own finding.
  const nextStart = seen.hosts.flatMap((host) =>
    nextStartFindings(host).filter(
      ({ evidence }) => evidence['kind'] !== 'identity' || !judgePorts(seen, host),
    ),
  )
  const unmounted = seen.hosts.filter(isUnmounted).map(({ host }) => host)
  // A member that runs without its disk may serve other data, so no other member must be given up before that is fixed.
  const comesFirst = ({ remedies, evidence }: RuleFinding): boolean =>
    remedies.some((remedy) => 'script' in remedy) || unmounted.some((host) => host === evidence['host'])
  const { stopped: hosts } = seen.controlPlane
  const restart = run('etcd-recover')
  return [
    ...judgeDisks(seen),
    ...nextStart.filter(comesFirst),
    ...judgeClosed(seen),
    ...judgeMembers(seen),
    ...(hosts.length > 0 ? [found('control-plane-stopped', { hosts }, restart)] : []),
    ...nextStart.filter((one) => !comesFirst(one)),
    ...judgeHosts(seen),
    ...judgeSpace(seen),
    ...judgePatroni(seen),
    ...backupFindings(seen),
    ...judgeVersions(seen),
    ...judgeSize(seen),
    ...judgeLeftovers(seen),
  ]
}

function withoutQuorum(seen: Observation): readonly RuleFinding[] {
  const { finding } = judgeOutage(seen)
  const isOther = ({ code }: RuleFinding) =>
    code !== 'certificates-expire' || finding.code !== 'quorum-certificates-expired'
  const others = seen.hosts.filter(({ member, host }) => member !== '' && host !== finding.evidence['host'])
  return [
    ...judgeDisks(seen),
    finding,
    ...seen.etcd.members
      .filter(({ started, isLearner }) => !started && !isLearner)
      .map(({ id, peerUrls }) => found('voter-never-started', { id, peerUrls })),
    ...others
      .flatMap((host) => (hasEnded(host) ? judgeEnded(seen, host) : (judgePeering(seen, host) ?? [])))
      .filter(({ code }) => code !== 'certificate-lacks-address' || code !== finding.evidence['cause']),
    ...seen.hosts.flatMap(nextStartFindings),
    ...judgeHosts(seen).filter(isOther),
  ]
}

/** Facts about a host that come from the members' responses rather than from the host itself. */
const ofMembers: ReadonlySet<string> = new Set([
  'why',
  'reason',
  'id',
  'peerUrls',
  'quorum',
  'voters',
  'answerMs',
])

export function findingContextOf(
  { cluster, at, hosts }: Observation,
  sshLine?: FindingContext['sshLine'],
): FindingContext {
  const timeOf = (fact: string, name: string): string => {
    const host = ofMembers.has(fact) ? undefined : hosts.find((each) => each.host === name)
    return (fact === 'log' || fact === 'exit' ? host?.lastStart.at : '') || (host?.at ?? at)
  }
  return { cluster, timeOf, ...(sshLine && { sshLine }) }
}
