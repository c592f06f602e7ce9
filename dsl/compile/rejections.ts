import { everyStep } from '../program/every-step.ts'
import { type ApproveStep, type ManualStep, type Program, type Step, isQuestion } from '../program/program.ts'
import { entryOf } from '../yaml/yaml-node.ts'
import type { CompileContext } from './step-site.ts'
import { warn } from './compiler.ts'

/**
 * Flags a program in which a `rescue` or `continue` could bypass a rejection. Other programs are not flagged, so
 * their hash does not change and their saved plans stay valid.
 */
export function rejectionsOf(steps: readonly Step[]): Pick<Program, 'rejectionsStand'> {
  const all = everyStep(steps)
  const passesOver = (step: Step): boolean =>
    step.rescue !== undefined || (isQuestion(step) && step.onFailure === 'continue')
  return all.some(isQuestion) && all.some(passesOver) ? { rejectionsStand: true } : {}
}

/** Warns about a `rescue` or `continue` that appears to handle a rejected question. Neither can handle a rejection. */
export function warnOfRejection({ compiler, node, block }: CompileContext, step: Step): void {
  // The steps of a part inherit `onFailure` from the calling step, and are warned about separately.
  const mayHandle = isQuestion(step) || (step.kind === 'call' && step.part !== true)
  const key = step.rescue ? 'rescue' : step.onFailure === 'continue' && mayHandle && 'onFailure'
  // During a rollback, `continue` does skip rejected manual steps.
  const question = key && !block.inUndo && questionIn(step)
  if (!question) return
  const range = (entryOf(node, key) ?? entryOf(node, question.kind))?.keyRange ?? node.range
  const handler = key === 'rescue' ? 'This "rescue" does not run' : '"onFailure: continue" does not apply'
  const message = `${handler} when "${question.key}" is rejected. The run stops or pauses instead.`
  warn(compiler, range, { code: 'REJECTION', message, hint: hints[question.kind] })
}

const hints = {
  approve:
    'To let an operator decline optional steps, use "ask: { message: …, type: boolean }" with an id, and put "if: steps.ID.answer" on those steps. Otherwise move the question out of this step.',
  manual:
    'To let an operator skip the manual step, set "skippable: true" instead. They can then reject it and choose "skip".',
}

/**
 * Finds a question that can only fail by rejection. Skips questions that can expire, because `rescue` and `continue` do
 * handle expiry. Also skips nested steps with their own `rescue`, which takes precedence.
 */
function questionIn(step: Step): ApproveStep | ManualStep | undefined {
  if (step.kind === 'approve' || step.kind === 'manual') return step.expiresMs ? undefined : step
  const inner = 'steps' in step ? step.steps.filter(({ rescue }) => rescue === undefined) : []
  return inner.map(questionIn).find((question) => question !== undefined)
}
