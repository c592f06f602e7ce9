import { minorOf } from '../../access/client/versions.ts'
import type { UpgradeFacts, UpgradeMember } from './judge-upgrade.ts'
import { faultTexts, unreachableMemberProblems } from '../../config/binaries/known-versions.ts'

/** The state of a cluster before a downgrade. */
export interface DowngradeFacts extends Omit<UpgradeFacts, 'auth' | 'members'> {
  readonly members: readonly Pick<UpgradeMember, 'name' | 'version' | 'refused'>[]
}

/** Returns the problems that block a downgrade. */
export function whyNotDowngrade(facts: DowngradeFacts): readonly string[] {
  const { to, members } = facts
  if (!/^3\.\d+\.\d+$/.test(to)) return [`"${to}" is not a full version number, such as 3.5.35.`]
  const silent = unreachableMemberProblems(members)
  if (silent.length > 0) return silent
  const wrongStep = whyNotThisStep(facts)
  if (wrongStep !== undefined) return [wrongStep]
  return [
    ...faultTexts(to, 'refuse'),
    ...members.filter(({ version }) => version !== to).flatMap(({ refused }) => refused),
  ]
}

function whyNotThisStep(facts: DowngradeFacts): string | undefined {
  const { cluster, to, clusterVersion, downgradeTo, members } = facts
  const minors = members.map(({ version }) => minorOf(version))
  const [lowest, highest, target] = [Math.min(...minors), Math.max(...minors), minorOf(to)]
  if (target < 5) {
    return `Quorate cannot downgrade ${cluster} to ${to}: 3.4 supports this only from 3.4.32, and requires a special flag. Follow etcd's downgrade guide manually.`
  }
  if (highest < target)
    return `${to} is newer than 3.${highest}, which ${cluster} is running. Use etcd-rolling-upgrade.`
  const isEnabled = downgradeTo !== ''
  if (isEnabled && minorOf(downgradeTo) !== target)
    return `A downgrade of ${cluster} to ${downgradeTo} is in progress. Finish or cancel it first.`
  if (highest === target && !isEnabled)
    return `All members of ${cluster} are already running 3.${target}. To change the patch version, use etcd-rolling-upgrade.`
  if (highest > target + 1 || lowest < target)
    return `etcd can only be downgraded one minor version at a time. ${cluster} is running 3.${highest}, so downgrade to 3.${highest - 1} first.`
  if (clusterVersion !== '' && minorOf(clusterVersion) === target && lowest === target && !isEnabled) {
    return `The cluster version of ${cluster} is still ${clusterVersion} because an upgrade did not finish. Run etcd-rolling-upgrade with version ${to} to reinstall the older version.`
  }
  return undefined
}
