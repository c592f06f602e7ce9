import type { Program } from '../../dsl/program/program.ts'
import { contextOf, partContext } from './step-context.ts'
import type { UndoEntry } from './undo-stack.ts'
import { type PendingStep, upcomingChanges } from './upcoming.ts'

/** Lists the changes that undoing these entries will make, in order. */
export const rollbackChanges = (
  actions: Program['actions'],
  entries: readonly UndoEntry[],
): readonly string[] => upcomingChanges(actions, undoStepsOf(entries))

function* undoStepsOf(entries: readonly UndoEntry[]): Generator<PendingStep> {
  for (const { steps, context } of entries)
    for (const step of steps) yield { step, context: contextOf(step, partContext('undo', context)) }
}
