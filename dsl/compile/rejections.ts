import { everyStep } from '../program/every-step.ts'
import type { ApproveStep, ManualStep, Program, Step } from '../program/program.ts'
import { isQuestion } from '../program/program.ts'
import { problemAt } from '../yaml/source.ts'
import { entryOf } from '../yaml/yaml-node.ts'
import type { CompileContext } from './step-site.ts'

/**
 * Marks a program in which a `rescue` or a `continue` could pass over a person's no. Other programs stay without the
 * mark, so that their hash stays the same and their saved plans stay valid.
 */
export function rejectionsOf(steps: readonly Step[]): Pick<Program, 'rejectionsStand'> {
  const all = everyStep(steps)
  const passesOver = (step: Step): boolean =>
    step.rescue !== undefined || (isQuestion(step) && step.onFailure === 'continue')
  return all.some(isQuestion) && all.some(passesOver) ? { rejectionsStand: true } : {}
}

/** Warns of a `rescue` or `continue` that seems to handle the rejection of a question, which it never does. */
export function warnOfRejection({ compiler, node, block }: CompileContext, step: Step): void {
  // The steps of a part take the `onFailure` of its call, and get their own warning.
  const mayHandle = isQuestion(step) || (step.kind === 'call' && step.part !== true)
  const key = step.rescue ? 'rescue' : step.onFailure === 'continue' && mayHandle && 'onFailure'
  // In a rollback, `continue` does pass over manual work.
  const question = key && !block.inUndo && questionIn(step)
  if (!question) return
  const range = (entryOf(node, key) ?? entryOf(node, question.kind))?.keyRange ?? node.range
  const handler = key === 'rescue' ? 'This "rescue" does not run' : '"onFailure: continue" does not apply'
  const message = `${handler} when a person rejects "${question.key}". The run ends or pauses instead.`
  const hint = hints[question.kind]
  compiler.shared.warnings.push(problemAt(compiler.source, range, { code: 'REJECTION', message, hint }))
}

const hints = {
  approve:
    'To let a person decline optional steps, use "ask: { message: …, type: boolean }" with an id, and put "if: steps.ID.answer" on those steps. Otherwise move the question out of this step.',
  manual:
    'To let a person leave out the manual work, give it "skippable: true" instead. They reject it, and then choose "skip".',
}

/** Finds a question that only a rejection can fail. Both handlers apply to an expiry, and an inner `rescue` comes first. */
function questionIn(step: Step): ApproveStep | ManualStep | undefined {
  if (step.kind === 'approve' || step.kind === 'manual') return step.expiresMs ? undefined : step
  const inner = 'steps' in step ? step.steps.filter(({ rescue }) => rescue === undefined) : []
  return inner.map(questionIn).find((question) => question !== undefined)
}
