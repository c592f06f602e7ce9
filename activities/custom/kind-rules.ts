import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { leaderProblem, leadersIn, type SafetyRule, standingUnder } from '../../dsl/inventory/safety-rule.ts'
import type { Refusal } from '../engine/action/kind.ts'

/** Returns the reasons why the members of the inventory cannot spare the one on a host. Pure. */
export function refusalsOfStop(
  rule: SafetyRule,
  seen: readonly MemberStatus[],
  host: string,
): readonly Refusal[] {
  const target = seen.find((member) => member.host === host)
  if (target === undefined) return []
  const unwell = seen.filter((member) => member !== target && !member.healthy)
  const isDivided = rule === 'primary' && leadersIn(seen).length > 1
  const whys: readonly (readonly [Refusal['guard'], string | false | undefined])[] = [
    [
      'health',
      target.serves !== 'no' && unwell.length > 0 && `the others must all be well, and ${whysOf(unwell)}.`,
    ],
    ['leader', isDivided && leaderProblem(rule, seen)],
    ['quorum', whyTooFew(rule, seen, target)],
  ]
  return whys.flatMap(([guard, why]) => (typeof why === 'string' ? [{ guard, why }] : []))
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
      ? 'it is the primary. Make a replica the primary first.'
      : 'no other member is known to be a healthy primary.'
  const least = rule === 'majority' ? `the quorum is ${needs}` : `at least ${needs} must serve`
  return `${needs + margin} of ${seen.length} members would be left, and ${least}.`
}

/**
 * Returns why it is unknown whether the quorum is lost. Quorate cannot fence another system, so only a person can vouch
 * for members that are not known to be down, by overriding `quorum`. Pure.
 */
export function refusalsOfRecovery(rule: SafetyRule, seen: readonly MemberStatus[]): readonly Refusal[] {
  const atBest = seen.map((member) =>
    member.serves === 'unknown' ? { ...member, healthy: true, isLeader: true } : member,
  )
  if (standingUnder(rule, atBest).margin < 0) return []
  const wayOut =
    'Unhealthy is not down. If these members certainly serve nobody, start the run with --override quorum.'
  return [{ guard: 'quorum', why: `${whysOf(seen.filter(({ serves }) => serves === 'unknown'))}. ${wayOut}` }]
}

const whysOf = (members: readonly MemberStatus[]): string =>
  members.map(({ why }) => why.replace(/\.$/, '')).join('; ')
