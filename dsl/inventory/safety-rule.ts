import { listed } from '../util/near.ts'
import type { MemberStatus } from './member-status.ts'

/** What must be left of a cluster: more than half of its voters, its primary, or a number of members. */
export type SafetyRule = 'majority' | 'primary' | { readonly atLeast: number }

export interface RuleStanding {
  /** The number of healthy voters that the rule needs. */
  readonly needs: number
  /** How many more may fail. Negative if the rule is broken. */
  readonly margin: number
}

export function standingUnder(rule: SafetyRule, members: readonly MemberStatus[]): RuleStanding {
  const voters = members.filter(({ isLearner }) => !isLearner)
  const well = voters.filter(({ healthy }) => healthy)
  if (rule !== 'primary') {
    const needs = rule === 'majority' ? Math.floor(voters.length / 2) + 1 : rule.atLeast
    return { needs, margin: well.length - needs }
  }
  // No number of replicas makes up for a missing primary.
  const needs = well.some(({ isLeader }) => isLeader) ? 1 : well.length + 1
  return { needs, margin: well.length - needs }
}

export const leadersIn = (members: readonly MemberStatus[]): readonly string[] =>
  members.filter(({ isLeader }) => isLeader).map(({ name }) => name)

/** Returns what is wrong with the leadership of a cluster, as a sentence, or undefined. */
export function leaderProblem(rule: SafetyRule, members: readonly MemberStatus[]): string | undefined {
  const leaders = leadersIn(members)
  if (leaders.length > 1) return `${listed(leaders)} each say that they lead.`
  return rule === 'primary' && leaders.length === 0 ? 'No member says that it is the primary.' : undefined
}
