import { minorOf } from '../client/versions.ts'
import type { UpgradeFacts, UpgradeMember } from './judge-upgrade.ts'
import { faultTexts, silentMembers } from './known-versions.ts'

/** The facts about a cluster that is to be downgraded. */
export interface DowngradeFacts extends Omit<UpgradeFacts, 'auth' | 'members'> {
  readonly members: readonly Pick<UpgradeMember, 'name' | 'version' | 'refused'>[]
}

/** Returns what forbids the downgrade of a cluster, one sentence each. Pure. */
export function whyNotDowngrade(facts: DowngradeFacts): readonly string[] {
  const { to, members } = facts
  if (!/^3\.\d+\.\d+$/.test(to)) return [`"${to}" is not a version in full, such as 3.5.35.`]
  const silent = silentMembers(members)
  if (silent.length > 0) return silent
  const wrongStep = whyNotThisStep(facts)
  if (wrongStep !== undefined) return [wrongStep]
  return [
    ...faultTexts(to, 'refuse'),
    ...members.filter(({ version }) => version !== to).flatMap(({ refused }) => refused),
  ]
}

function whyNotThisStep({
  cluster,
  to,
  clusterVersion,
  downgradeTo,
  members,
}: DowngradeFacts): string | undefined {
  const minors = members.map(({ version }) => minorOf(version))
  const [lowest, highest, target] = [Math.min(...minors), Math.max(...minors), minorOf(to)]
  if (target < 5) {
    return `Quorate cannot downgrade ${cluster} to ${to}: 3.4 supports this only since 3.4.32, and with a special flag. Follow etcd's guide by hand.`
  }
  if (highest < target) return `${cluster} runs 3.${highest}, and ${to} is higher: use etcd-rolling-upgrade.`
  const isEnabled = downgradeTo !== ''
  if (isEnabled && minorOf(downgradeTo) !== target)
    return `A downgrade of ${cluster} to ${downgradeTo} is under way: finish or cancel that first.`
  if (highest === target && !isEnabled)
    return `All members of ${cluster} run 3.${target} already. Between patches of it, use etcd-rolling-upgrade.`
  if (highest > target + 1 || lowest < target)
    return `etcd can only be downgraded one minor version at a time: ${cluster} runs 3.${highest}, so 3.${highest - 1} comes first.`
  if (clusterVersion !== '' && minorOf(clusterVersion) === target && lowest === target && !isEnabled) {
    return `The cluster version of ${cluster} is still ${clusterVersion}, because an upgrade was not finished: use etcd-rolling-upgrade to ${to}, which reinstalls the older version.`
  }
  return undefined
}
