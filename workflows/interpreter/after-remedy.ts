import { render } from '../../dsl/expression/expression.ts'
import type { Step } from '../../dsl/program/program.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { subjectInputs, subjectNames } from '../../dsl/program/subject-names.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { own, type Values } from '../../dsl/util/json.ts'
import { listed } from '../../dsl/util/near.ts'
import { present } from '../../dsl/util/text.ts'
import type { ActionCall, FinishedRemedy, Ports, Waiting } from '../contract/ports.ts'
import { refused } from './failure.ts'
import type { Memory } from './memory.ts'
import type { StepAt } from './step-context.ts'
import type { UndoEntry } from './undo-stack.ts'

/** What a run must no longer do after another run has repaired the cluster under its lock. */

export const changedByRemedy = 'changed-by-remedy' satisfies RefusalCode

interface Remedied {
  readonly ports: Ports
  readonly memory: Memory
}

/** Returns why the step at `path` must not be undone on these hosts or members. */
function whyReplaced(run: Remedied, path: string, names: () => readonly string[]): string | undefined {
  for (const remedy of run.ports.remedies?.() ?? []) {
    const { replaced, runbook, run: id } = remedy
    const hit =
      replaced === 'all' ? ["the cluster's data"] : names().filter((name) => replaced.includes(name))
    if (hit.length > 0 && run.memory.predates(path, remedy))
      return remedy.isUnknown
        ? `the audit log could not say what ${runbook} (run ${id}) has replaced since`
        : `${runbook} (run ${id}) has replaced ${listed([...new Set(hit)], 3)} since`
  }
  return undefined
}

/** Returns why a rollback leaves a step in place, if it does. */
export const whyLeftInPlace = (run: Remedied, entry: UndoEntry): string | undefined =>
  whyReplaced(run, entry.context.path, () => namesOf([entry.step, ...withInner(entry.steps)], entry))

/** Returns the hosts and members that these entries would change, as far as that is known in advance. */
export const namesToUndo = (entries: readonly UndoEntry[]): readonly string[] => [
  ...new Set(entries.flatMap((entry) => namesOf(withInner(entry.steps), entry))),
]

/** The steps of a called runbook have their own values. */
const withInner = (steps: readonly Step[]): readonly Step[] =>
  steps.flatMap((step) => [step, ...('steps' in step && step.kind !== 'call' ? withInner(step.steps) : [])])

export const namesOfStep = (at: StepAt): readonly string[] => namesOf([at.step], at)

function namesOf(steps: readonly Step[], { context }: StepAt): readonly string[] {
  const values: Values = context.scope.values()
  return steps.flatMap((step) => {
    const given = subjectInputs.map((name) => {
      const template = step.kind === 'uses' || step.kind === 'call' ? own(step.with, name) : undefined
      return [name, template && orElse(() => render(template, values))] as const
    })
    return subjectNames(Object.fromEntries(given))
  })
}

function whyNotOnward({ ports }: Remedied): string | undefined {
  const remedy = ports.remedies?.().find(({ restarted }) => restarted.length > 0)
  if (remedy === undefined) return undefined
  return `${remedy.runbook} (run ${remedy.run}) has started or replaced ${listed(remedy.restarted, 3)}, which this run had stopped, and the remaining steps rely on that stop. End this run and start a new one`
}

/** Throws `StepFailure` if a remedy has made a change unsafe. Clean-up always runs. */
export function refuseAfterRemedy(
  run: Remedied,
  { step, undo, ignoresCancel, with: input }: ActionCall,
): void {
  const [undone = step] = step.split('/undo/')
  const why = undo ? whyReplaced(run, undone, () => subjectNames(input)) : !ignoresCancel && whyNotOnward(run)
  if (why) throw refused(changedByRemedy, why)
}

/** Withdraws the decisions that would go on, if the run cannot. */
export function withoutOnward(run: Remedied, waiting: Waiting): Waiting {
  const why = waiting.rollingBack ? undefined : whyNotOnward(run)
  if (why === undefined) return waiting
  const ending = waiting.offers.filter((kind) => kind === 'reject' || kind === 'rollback' || kind === 'abort')
  const onward = waiting.offers.filter((kind) => !ending.some((one) => one === kind))
  const { canReload: _canReload, ...rest } = waiting
  return {
    ...rest,
    offers: ending,
    withheld: { ...waiting.withheld, ...Object.fromEntries(onward.map((kind) => [kind, why])) },
  }
}

export function remedyNote({
  runbook,
  run,
  by,
  outcome,
  changed,
  isUnknown,
  standing,
}: FinishedRemedy): string {
  return present([
    `Meanwhile, ${by} ran ${runbook} under this run's lock (${run}: ${outcome}).`,
    isUnknown ? 'What it changed is unknown.' : changed.length > 0 && `It acted on ${listed(changed, 6)}.`,
    standing,
  ]).join(' ')
}
