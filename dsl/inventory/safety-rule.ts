import { listed } from '../util/near.ts'
import type { MemberStatus } from './member-status.ts'

/** The members that must stay healthy: a majority of voting members, the primary, or a minimum number. */
export type SafetyRule = 'majority' | 'primary' | { readonly atLeast: number }

export interface RuleStanding {
  /** The number of healthy voting members that the rule requires. */
  readonly needs: number
  /** How many more members can fail. Negative if the rule is violated. */
  readonly margin: number
}

export function standingUnder(rule: SafetyRule, members: readonly MemberStatus[]): RuleStanding {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const well = voters.filter(({ healthy }) => healthy)
  const standing = (needs: number) => ({ needs, margin: well.length - needs })
  if (rule === 'majority') return standing(Math.floor(voters.length / 2) + 1)
  if (rule !== 'primary') return standing(rule.atLeast)
  // No number of replicas makes up for a missing primary.
  return standing(well.some(({ isLeader }) => isLeader) ? 1 : well.length + 1)
}

export const leadersIn = (members: readonly MemberStatus[]): readonly string[] =>
  members.filter(({ isLeader }) => isLeader).map(({ name }) => name)

/** Describes a problem with the cluster's leadership in one sentence. Returns undefined if there is none. */
export function leaderProblem(rule: SafetyRule, members: readonly MemberStatus[]): string | undefined {
  const leaders = leadersIn(members)
  if (leaders.length > 1) return `${listed(leaders)} each claim to be the leader.`
  return rule === 'primary' && leaders.length === 0 ? 'No member reports that it is the primary.' : undefined
}
