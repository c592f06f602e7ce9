import { identityText } from '../../dsl/policy/person.ts'
import type { RunOutcome } from '../record/event.ts'
import type { DecisionReport, StepReport, Trouble, Try } from './model.ts'

type Bad = Trouble['status']

const isBad = (status: Try['status']): status is Bad =>
  status === 'failed' || status === 'unknown' || status === 'refused' || status === 'unfinished'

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
    .flatMap((step) =>
      step.tries.flatMap((one, at) =>
        isBad(one.status) && !(outcome === undefined && one.status === 'unfinished')
          ? [trouble(step, one, one.status, step.tries[at + 1])]
          : [],
      ),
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

function trouble(
  { step, summary, action }: StepReport,
  one: Try,
  status: Bad,
  next: Try | undefined,
): Trouble {
  const { message, host, startedMs, endedMs } = one
  return {
    step,
    action,
    last: false,
    summary,
    host,
    status,
    atMs: endedMs ?? startedMs,
    message: message ?? 'The step started, but no outcome was recorded.',
    later: next?.status,
  }
}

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
  const said = answer.comment === '' ? '' : `: ${answer.comment}`
  return { ...one, decided: `${answer.decision} by ${identityText(answer)}${said}` }
}
