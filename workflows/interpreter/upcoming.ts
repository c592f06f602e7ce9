import { holds, render } from '../../dsl/expression/expression.ts'
import type { CallStep, Program, Step } from '../../dsl/program/program.ts'
import { withoutCallees } from '../../dsl/program/every-step.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { foreseenCallee } from './callee.ts'
import { loopItems, type StepContext } from './step-context.ts'
import { summaryOf } from './summary.ts'

/** Lists the changes that a run will make next, as far as they can be told without running a step. */

/** A step that has not started, and its context. */
export interface PendingStep {
  readonly step: Step
  readonly context: StepContext
}

interface Foresight {
  /** For summaries. */
  readonly now: StepContext
  /** For conditions and loops. It lacks the variables, because a step in between may set them. */
  readonly sure: StepContext
  /** The qualifiers of the changes, such as "if needed". */
  readonly notes: readonly string[]
}

const mostChanges = 100
const ifNeeded = 'if needed'

export function upcomingChanges(
  actions: Program['actions'],
  pending: Iterable<PendingStep>,
  idleActions: readonly string[] = [],
): readonly string[] {
  const changes: string[] = []
  /** Bounds the work for loops whose iterations change nothing. */
  let visits = 5000
  const isFull = () => changes.length >= mostChanges || visits <= 0
  function visit(step: Step, around: Foresight): void {
    const { now, sure } = around
    const condition = step.if
    if (isFull()) return
    visits--
    const isNeeded = condition ? orElse(() => holds(condition, sure.scope.values())) : true
    if (isNeeded === false) return
    const notes = isNeeded ? around.notes : [...new Set([ifNeeded, ...around.notes])]
    if (step.kind === 'uses' && actions[step.uses]?.effect !== 'read' && !idleActions.includes(step.uses)) {
      const change = `${summaryOf(step, actions, now.scope.values())}${notes.length > 0 ? ` (${notes.join(', ')})` : ''}`
      // Alternative branches often have the same changes.
      if (!notes.includes(ifNeeded) || !changes.includes(change)) changes.push(change)
    }
    if (!('steps' in step)) return
    for (const body of bodiesOf(step, { now, sure, notes }))
      for (const inner of step.steps) visit(inner, body)
  }
  for (const { step, context } of pending) {
    if (isFull()) break
    visit(step, { now: context, sure: { ...context, scope: context.scope.withoutVariables() }, notes: [] })
  }
  return isFull() ? [...changes, '… and perhaps more'] : changes
}

function bodiesOf(step: Step, { now, sure, notes }: Foresight): readonly Foresight[] {
  if (step.kind === 'call') return [{ now: withConstants(step, now), sure: withConstants(step, sure), notes }]
  if (step.kind !== 'forEach') return [{ now, sure, notes }]
  const items = orElse(() => loopItems(step, sure.scope.values()))
  if (items === undefined) return [{ now, sure, notes: [...notes, `for each ${step.as}`] }]
  return items.map((item) => ({
    now: { ...now, scope: now.scope.with(step.as, item) },
    sure: { ...sure, scope: sure.scope.with(step.as, item) },
    notes,
  }))
}

/** Returns the context of a called runbook, with the variables that it sets only once, and without a condition. */
function withConstants(call: CallStep, context: StepContext): StepContext {
  const callee = foreseenCallee(call, context)
  const names = withoutCallees(call.steps).flatMap((step) =>
    step.kind === 'set' ? Object.keys(step.set) : [],
  )
  for (const step of call.steps) {
    if (step.kind !== 'set' || step.if) continue
    for (const [name, template] of Object.entries(step.set)) {
      const isConstant = names.indexOf(name) === names.lastIndexOf(name)
      const value = isConstant ? orElse(() => render(template, callee.scope.values())) : undefined
      if (value !== undefined) callee.scope.setVariables({ [name]: value })
    }
  }
  return callee
}
