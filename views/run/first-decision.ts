import { decisionText } from '../../dsl/policy/decision-names.ts'
import { isSamePerson } from '../../dsl/policy/person.ts'
import { defined } from '../../dsl/util/json.ts'
import { afterColon, countOf, shortened } from '../../dsl/util/text.ts'
import type { DecisionEntry, EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import type { Waiting } from '../../workflows/contract/ports.ts'
import type { FirstDecision, UpdateAnswer } from '../../workflows/contract/run-api.ts'

/** A decision that may have been made before. `ask` and `step` are set if it names its question. */
export type LaterDecision = Pick<DecisionEntry, 'decision' | 'by' | 'comment' | 'value' | 'ask' | 'step'>

export interface Repetition {
  readonly first: FirstDecision
  /** True if the same person has sent the same decision, and cannot have meant another question. */
  readonly isSame: boolean
  readonly message: string
  readonly missing?: number
}

type Accepted = EvidenceEntry & DecisionEntry

/**
 * Finds the decision that came before this one, if it can no longer count. A decision that names no question and equals
 * its author's answer to the previous question is a repetition, so that it never answers the next.
 */
export function repetitionOf(
  entries: readonly EvidenceEntry[],
  sent: LaterDecision,
  waiting: Waiting | undefined,
): Repetition | undefined {
  const accepted = entries.filter(
    (one): one is Accepted => one.kind === 'decision' && one.outcome === 'accepted',
  )
  const isOwn = ({ by, identity }: Accepted) => isSamePerson(by, sent.by) || identity === sent.by
  // An answer without a value took the default, which the first entry spells out.
  const isEqual = (one: Accepted) =>
    one.decision === sent.decision &&
    (one.value === sent.value || (sent.decision === 'answer' && sent.value === undefined))
  const report = (one: Accepted | undefined, isSame: boolean, next = ''): Repetition | undefined => {
    if (one === undefined) return undefined
    const { decision, by, at, comment, signer, value, step, ask } = one
    const first = { decision, by, at, comment, ...defined({ signer, value, step, ask }) }
    return { first, isSame, message: `${firstText(first, entries)} Nothing was changed.${next}` }
  }

  if (sent.decision === 'pause' || sent.decision === 'resume') {
    const last = accepted.findLast(({ decision }) => decision === 'pause' || decision === 'resume')
    return last && isEqual(last) ? report(last, isOwn(last)) : undefined
  }
  const answers = accepted.filter(({ decision, ask }) => ask !== undefined && decision !== 'remedy')
  const to = (ask: number | undefined) => answers.filter((one) => one.ask === ask)
  const repeated = (some: readonly Accepted[]) => some.findLast((one) => isOwn(one) && isEqual(one))
  const now = waiting && ` The run is now asking question ${waiting.ask} ("${waiting.failure.summary}").`

  if (sent.ask !== undefined && sent.ask !== waiting?.ask) {
    const own = repeated(to(sent.ask))
    const hasExpired = entries.some((one) => one.kind === 'expired' && one.ask === sent.ask)
    return hasExpired ? undefined : report(own ?? to(sent.ask).at(-1), own !== undefined, now)
  }
  if (waiting === undefined) {
    const last = to(entries.findLast((one) => one.kind === 'asked')?.ask).filter(isEqual)
    const own = repeated(last)
    return report(own ?? last.at(-1), own !== undefined)
  }
  const { ask = 0, approval } = waiting
  const given = approval?.given?.length ? repeated(to(ask)) : undefined
  if (given) {
    const missing = (approval?.people ?? 1) - (approval?.given?.length ?? 0)
    const still = report(given, true, ` It needs ${countOf(missing, 'more approval')}.`)
    return still && { ...still, missing }
  }
  const previous = sent.ask === undefined ? repeated(to(ask - 1)) : undefined
  const namesAnother = sent.step !== undefined && sent.step !== previous?.step
  return previous?.comment === sent.comment && !namesAnother
    ? report(previous, false, `${now} To answer that, read it and specify its number (--ask ${ask}).`)
    : undefined
}

function firstText(first: FirstDecision, entries: readonly EvidenceEntry[]): string {
  const { decision, value, by, at, comment, ask } = first
  const who = `by ${by} at ${at.slice(0, 19).replace('T', ' ')} UTC${afterColon(shortened(comment, 200))}`
  if (ask === undefined) return `The run was already ${decision === 'pause' ? 'paused' : 'resumed'} ${who}.`
  const asked = entries.find((one) => one.kind === 'asked' && one.ask === ask)
  const about = asked?.kind === 'asked' ? ` ("${asked.summary}")` : ''
  return `Question ${ask}${about} was already answered: ${decisionText(decision, value)}, ${who}.`
}

/** Returns the response to a decision that its author has sent again. */
export const repeatedAnswer = ({ first, message, missing }: Repetition): UpdateAnswer => ({
  message,
  first,
  ...defined({ step: first.step, ask: first.ask, missing }),
})
