import { holds } from '../../dsl/expression/expression.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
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
  readonly note: string
}

const mostChanges = 100

export function upcomingChanges(
  actions: Program['actions'],
  pending: Iterable<PendingStep>,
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
    const note = around.note || (isNeeded ? '' : ' (if needed)')
    if (step.kind === 'uses' && actions[step.uses]?.effect !== 'read')
      changes.push(summaryOf(step, actions, now.scope.values()) + note)
    if (!('steps' in step)) return
    for (const body of bodiesOf(step, { now, sure, note })) for (const inner of step.steps) visit(inner, body)
  }
  for (const { step, context } of pending) {
    if (isFull()) break
    visit(step, { now: context, sure: { ...context, scope: context.scope.withoutVariables() }, note: '' })
  }
  return isFull() ? [...changes, '… and perhaps more'] : changes
}

function bodiesOf(step: Step, { now, sure, note }: Foresight): readonly Foresight[] {
  if (step.kind === 'call')
    return [{ now: foreseenCallee(step, now), sure: foreseenCallee(step, sure), note }]
  if (step.kind !== 'forEach') return [{ now, sure, note }]
  const items = orElse(() => loopItems(step, sure.scope.values()))
  if (items === undefined) return [{ now, sure, note: ` (for each ${step.as})` }]
  return items.map((item) => ({
    now: { ...now, scope: now.scope.with(step.as, item) },
    sure: { ...sure, scope: sure.scope.with(step.as, item) },
    note,
  }))
}
