import { compareVersions, minorOf } from '../client/versions.ts'
import { faultTexts, hops, silentMembers } from './known-versions.ts'
import { problemsOf } from '../../common/problems.ts'

/** The facts about a cluster that is to run another version of etcd. */
export interface UpgradeFacts {
  readonly cluster: string
  /** The version to reach. */
  readonly to: string
  /** The cluster version; "" if the members do not agree on it. */
  readonly clusterVersion: string
  /** The target of a downgrade that is enabled; "" without one. */
  readonly downgradeTo: string
  /** True if authentication is enabled; unknown without a leader. */
  readonly auth: boolean | 'unknown'
  readonly members: readonly UpgradeMember[]
}

export interface UpgradeMember {
  readonly name: string
  readonly host: string
  /** Its version; "" if it does not answer. */
  readonly version: string
  /** The settings that the new etcd does not accept, one sentence each. */
  readonly refused: readonly string[]
  /** The result of `v2Content`; "" if nothing in its v2 store forbids the upgrade. */
  readonly v2: string
}

export interface UpgradeVerdict {
  readonly kind: 'minor' | 'patch' | 'none'
  /** The obstacles and what to do about them, one sentence each. */
  readonly problems: readonly string[]
  /** Facts to know before approving, one sentence each. */
  readonly warnings: readonly string[]
}

/** Judges whether a cluster can be put on another version, at most one minor version higher. Pure. */
export function judgeUpgrade(facts: UpgradeFacts): UpgradeVerdict {
  const { to, members } = facts
  const steps = minorOf(to) - lowestMinor(facts)
  const kind = members.every(({ version }) => version === to) ? 'none' : steps === 0 ? 'patch' : 'minor'
  if (!/^3\.[4-7]\.\d+$/.test(to)) {
    const problem = `Quorate cannot upgrade to "${to}": give a version from 3.4 to 3.7 in full, such as 3.6.16.`
    return { kind, problems: [problem], warnings: [] }
  }
  const wrongStep = stepProblems(facts, steps)
  const isRightStep = wrongStep.length === 0
  const floors = isRightStep && steps === 1 ? floorsOf(facts) : undefined
  const toChange = isRightStep ? members.filter(({ version }) => version !== to) : []
  return {
    kind,
    problems: problemsOf(
      wrongStep,
      faultTexts(to, 'refuse'),
      floors?.refuse,
      toChange.map(({ refused, v2 }) => [refused, v2]),
    ),
    warnings: problemsOf(faultTexts(to, 'warn'), floors?.warn),
  }
}

function lowestMinor({ members, to }: UpgradeFacts): number {
  const minors = members.filter(({ version }) => version !== '').map(({ version }) => minorOf(version))
  return minors.length === 0 ? minorOf(to) : Math.min(...minors)
}

function stepProblems(facts: UpgradeFacts, steps: number): readonly string[] {
  const { cluster, to, clusterVersion, downgradeTo, members } = facts
  const silent = silentMembers(members)
  const higher = isRevert(facts)
    ? []
    : members.filter(({ version }) => version !== '' && minorOf(version) > minorOf(to))
  const lowest = lowestMinor(facts)
  return problemsOf(
    silent,
    downgradeTo !== '' &&
      `A downgrade of ${cluster} to ${downgradeTo} is under way: finish it with etcd-downgrade, or cancel it.`,
    higher.length > 0 &&
      `${to} is a lower minor version (${higher.map(({ name, version }) => `${name} runs ${version}`).join(', ')}): etcd would not start, or would damage its data. Use etcd-downgrade for ${cluster}.`,
    steps > 0 &&
      clusterVersion === '' &&
      silent.length === 0 &&
      `The cluster version of ${cluster} is unknown: its members must answer the worker's \`GET /version\` on their client and peer URLs.`,
    steps > 1 &&
      `etcd can only be upgraded one minor version at a time: ${cluster} runs 3.${lowest}, so ${to} comes after 3.${lowest + 1}.`,
    clusterVersion !== '' &&
      minorOf(clusterVersion) > minorOf(to) &&
      higher.length === 0 &&
      `The cluster version of ${cluster} is ${clusterVersion} already, so etcd ${to} would not start in it.`,
  )
}

/** Returns true if this reverts an unfinished upgrade. That is possible while one member still runs the older version. */
function isRevert({ to, clusterVersion, members }: UpgradeFacts): boolean {
  return (
    clusterVersion !== '' &&
    minorOf(clusterVersion) === minorOf(to) &&
    members.some(({ version }) => version !== '' && minorOf(version) === minorOf(to))
  )
}

/** Judges the conditions of the step to the next minor version. */
function floorsOf({ cluster, auth, members, to }: UpgradeFacts) {
  const hop = hops.find(({ from }) => from === minorOf(to) - 1)
  if (!hop) return undefined
  const below = members.filter(
    ({ version }) => minorOf(version) === hop.from && compareVersions(version, hop.floor) < 0,
  )
  const texts = below.map(
    ({ name, version }) =>
      `${name} runs ${version}, and every member must run ${hop.floor} or later before an upgrade to 3.${hop.from + 1}: ${hop.why}. Upgrade to that patch first.`,
  )
  const forAuth =
    auth &&
    hop.notWithAuth &&
    (auth === 'unknown'
      ? `It is unknown whether ${cluster} uses authentication, because no leader answers: ${hop.notWithAuth}. Bring the cluster back first.`
      : `${cluster} uses authentication: ${hop.notWithAuth}. Block all clients and disable authentication (etcdctl auth disable) until the upgrade is finished.`)
  return { refuse: [forAuth, hop.verdict === 'refuse' && texts], warn: hop.verdict === 'warn' && texts }
}
