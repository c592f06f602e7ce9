import { identityText } from '../../dsl/policy/person.ts'
import type { RunOutcome } from '../record/event.ts'
import type { DecisionReport, StepReport, Trouble } from './model.ts'
import { afterColon } from '../../dsl/util/text.ts'
import { isTrouble } from './attempts.ts'

/**
 * Lists the failed attempts, each with the resulting decision and the status of the next attempt. The failure that
 * ended the run comes first. While the run is active, attempts in progress do not count as failures.
 */
export function troublesOf(
  steps: readonly StepReport[],
  decisions: readonly DecisionReport[],
  outcome: RunOutcome | undefined,
): readonly Trouble[] {
  const all = steps
    .flatMap(({ step, summary, action, tries }) =>
      tries.flatMap(({ status, host, startedMs, endedMs, message = noOutcome }, at): readonly Trouble[] => {
        if (!isTrouble(status) || (outcome === undefined && status === 'unfinished')) return []
        const [atMs, later] = [endedMs ?? startedMs, tries[at + 1]?.status]
        return [{ step, action, last: false, summary, host, status, atMs, message, later }]
      }),
    )
    .toSorted((a, b) => a.atMs - b.atMs)
    .map((one, at, { [at + 1]: next }) => withDecision(one, next, decisions))
  const last =
    outcome === undefined || outcome === 'done' || outcome === 'planned'
      ? undefined
      : all.findLast(({ later }) => later === undefined)
  if (last === undefined) return all
  return [{ ...last, last: true }, ...all.filter((one) => one !== last)]
}

const noOutcome = 'The step started, but no outcome was recorded.'

/** Adds the first decision about the step between this failure and the step's next failure. */
function withDecision(
  one: Trouble,
  next: Trouble | undefined,
  decisions: readonly DecisionReport[],
): Trouble {
  const until = next?.step === one.step ? next.atMs : Infinity
  const answer = decisions
    .filter(({ step }) => step !== undefined && (one.step === step || one.step.startsWith(`${step}/`)))
    .flatMap(({ answers }) => answers)
    .find(({ accepted, atMs }) => accepted && atMs >= one.atMs && atMs <= until)
  if (answer === undefined) return one
  return { ...one, decided: `${answer.decision} by ${identityText(answer)}${afterColon(answer.comment)}` }
}
