import { compareVersions, minorOf } from '../../access/client/versions.ts'
import { faultTexts, hops, unreachableMemberProblems } from '../../config/binaries/known-versions.ts'
import { problemsOf } from '../../../common/problems.ts'

/** The state of a cluster before an etcd version change. */
export interface UpgradeFacts {
  readonly cluster: string
  /** The target version. */
  readonly to: string
  /** The cluster version; "" if the members do not agree on it. */
  readonly clusterVersion: string
  /** The target version of the enabled downgrade; "" if none is enabled. */
  readonly downgradeTo: string
  /** True if authentication is enabled; 'unknown' if there is no leader. */
  readonly auth: boolean | 'unknown'
  readonly members: readonly UpgradeMember[]
}

export interface UpgradeMember {
  readonly name: string
  readonly host: string
  /** The running version; "" if the member is unreachable. */
  readonly version: string
  /** Messages about settings that the new version rejects. */
  readonly refused: readonly string[]
  /** The result of `readV2Content`; "" if nothing in the member's v2 store blocks the upgrade. */
  readonly v2: string
}

/** Decides whether a cluster can move to another version, at most one minor version higher. */
export function judgeUpgrade(facts: UpgradeFacts) {
  const { to, members } = facts
  const steps = minorOf(to) - lowestMinor(facts)
  const kind = members.every(({ version }) => version === to) ? 'none' : steps === 0 ? 'patch' : 'minor'
  if (!/^3\.[4-7]\.\d+$/.test(to)) {
    const problem = `Quorate cannot upgrade to "${to}". Specify a full version number from 3.4 to 3.7, such as 3.6.16.`
    return { kind, problems: [problem], warnings: [] } as const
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
  } as const
}

function lowestMinor({ members, to }: UpgradeFacts): number {
  const minors = members.filter(({ version }) => version !== '').map(({ version }) => minorOf(version))
  return minors.length === 0 ? minorOf(to) : Math.min(...minors)
}

function stepProblems(facts: UpgradeFacts, steps: number): readonly string[] {
  const { cluster, to, clusterVersion, downgradeTo, members } = facts
  const silent = unreachableMemberProblems(members)
  const higher = isRevert(facts)
    ? []
    : members.filter(({ version }) => version !== '' && minorOf(version) > minorOf(to))
  const lowest = lowestMinor(facts)
  return problemsOf(
    silent,
    downgradeTo !== '' &&
      `A downgrade of ${cluster} to ${downgradeTo} is in progress. Finish it with etcd-downgrade or cancel it.`,
    higher.length > 0 &&
      `${to} is an older minor version (${higher.map(({ name, version }) => `${name} runs ${version}`).join(', ')}), so etcd would fail to start or corrupt its data. Use etcd-downgrade for ${cluster}.`,
    steps > 0 &&
      clusterVersion === '' &&
      silent.length === 0 &&
      `Could not determine the cluster version of ${cluster}. Its members must respond to \`GET /version\` from the worker on their client and peer URLs.`,
    steps > 1 &&
      `etcd can only be upgraded one minor version at a time. ${cluster} is running 3.${lowest}, so upgrade to 3.${lowest + 1} before ${to}.`,
    clusterVersion !== '' &&
      minorOf(clusterVersion) > minorOf(to) &&
      higher.length === 0 &&
      `The cluster version of ${cluster} is already ${clusterVersion}, so etcd ${to} would fail to start.`,
  )
}

/** Returns true if this reverts an unfinished upgrade, which is possible while any member runs the older version. */
function isRevert({ to, clusterVersion, members }: UpgradeFacts): boolean {
  return (
    clusterVersion !== '' &&
    minorOf(clusterVersion) === minorOf(to) &&
    members.some(({ version }) => version !== '' && minorOf(version) === minorOf(to))
  )
}

/** Checks the prerequisites for upgrading to the next minor version. */
function floorsOf({ cluster, auth, members, to }: UpgradeFacts) {
  const hop = hops.find(({ from }) => from === minorOf(to) - 1)
  if (!hop) return undefined
  const below = members.filter(
    ({ version }) => minorOf(version) === hop.from && compareVersions(version, hop.floor) < 0,
  )
  const texts = below.map(
    ({ name, version }) =>
      `${name} is running ${version}, but every member must run ${hop.floor} or later before an upgrade to 3.${hop.from + 1}: ${hop.why}. Upgrade to that patch release first.`,
  )
  const forAuth =
    auth &&
    hop.notWithAuth &&
    (auth === 'unknown'
      ? `Could not determine whether ${cluster} uses authentication because no leader is reachable. If it does, the upgrade is unsafe: ${hop.notWithAuth}. Bring the cluster back up first.`
      : `${cluster} uses authentication: ${hop.notWithAuth}. Block all clients and disable authentication (etcdctl auth disable) until the upgrade is finished.`)
  return { refuse: [forAuth, hop.verdict === 'refuse' && texts], warn: hop.verdict === 'warn' && texts }
}
