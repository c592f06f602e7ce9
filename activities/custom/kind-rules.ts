import { type MemberStatus, reasonsText } from '../../dsl/inventory/member-status.ts'
import { leaderProblem, leadersIn, type SafetyRule, standingUnder } from '../../dsl/inventory/safety-rule.ts'
import type { Refusal } from '../engine/action/kind.ts'

/** Returns the reasons why the cluster cannot tolerate losing the member on a host. */
export function refusalsByRule(
  rule: SafetyRule,
  seen: readonly MemberStatus[],
  host: string,
): readonly Refusal[] {
  const target = seen.find((member) => member.host === host)
  if (target === undefined) return []
  const unwell = seen.filter((member) => member !== target && !member.healthy)
  const isDivided = rule === 'primary' && leadersIn(seen).length > 1
  const reasons: readonly (readonly [Refusal['guard'], string | false | undefined])[] = [
    [
      'health',
      target.serves !== 'no' &&
        unwell.length > 0 &&
        `all other members must be healthy, but ${reasonsText(unwell)}.`,
    ],
    ['leader', isDivided && leaderProblem(rule, seen)],
    ['quorum', whyTooFew(rule, seen, target)],
  ]
  return reasons.flatMap(([guard, why]) => (typeof why === 'string' ? [{ guard, why }] : []))
}

function whyTooFew(
  rule: SafetyRule,
  seen: readonly MemberStatus[],
  target: MemberStatus,
): string | undefined {
  const after = seen.map((member) => (member === target ? { ...member, healthy: false } : member))
  const { needs, margin } = standingUnder(rule, after)
  if (margin >= 0) return undefined
  if (rule === 'primary')
    return target.isLeader
      ? 'it is the primary. Promote a replica first.'
      : 'no other member is known to be a healthy primary.'
  const least = rule === 'majority' ? `the quorum is ${needs}` : `at least ${needs} must be serving`
  return `${needs + margin} of ${seen.length} members would remain, but ${least}.`
}

/**
 * Returns the reasons why loss of quorum cannot be confirmed. Quorate cannot fence systems other than etcd, so an
 * operator must vouch for members that are not known to be down, by overriding `quorum`.
 */
export function refusalsOfRecovery(rule: SafetyRule, seen: readonly MemberStatus[]): readonly Refusal[] {
  const atBest = seen.map((member) =>
    member.serves === 'unknown' ? { ...member, healthy: true, isLeader: true } : member,
  )
  if (standingUnder(rule, atBest).margin < 0) return []
  const wayOut =
    'An unhealthy member may still be running. If you are certain that these members are not serving clients, start the run with --override quorum.'
  return [
    { guard: 'quorum', why: `${reasonsText(seen.filter(({ serves }) => serves === 'unknown'))}. ${wayOut}` },
  ]
}
