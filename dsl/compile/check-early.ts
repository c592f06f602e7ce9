import { everyStep } from '../program/every-step.ts'
import type { ApproveStep, Step } from '../program/program.ts'
import { type Compiler, complain } from './compiler.ts'
import type { Range } from '../yaml/source.ts'

/** An early question holds nothing back, so an ordinary one must follow before anything harmful. */
export function checkEarly(compiler: Compiler, steps: readonly Step[], range: Range): void {
  const all = everyStep(steps)
  for (const [at, step] of all.entries()) {
    const why = step.kind === 'approve' && step.early && whyUnsafe(compiler, step, all.slice(at + 1))
    if (why) complain(compiler, range, { code: 'WRONG_VALUE', message: `"early" in "${step.key}" ${why}.` })
  }
}

function whyUnsafe(compiler: Compiler, step: ApproveStep, later: readonly Step[]): string | false {
  if (!step.covers || !step.consequences) return 'needs "covers" and "consequences"'
  if (step.inAdvance ?? step.expiresMs) return 'cannot be combined with "inAdvance" or "expires"'
  const end = later.findIndex((one) => one.kind === 'approve' && !one.early)
  if (end < 0) return 'needs a later "approve" step, which waits for the answer'
  const isHarmful = (one: Step) =>
    one.noReturn ??
    (one.kind === 'uses' && ['disrupt', 'destroy'].includes(compiler.pinned.get(one.uses)?.effect ?? ''))
  const harmful = later.slice(0, end).find(isHarmful)
  return harmful !== undefined && `would let "${harmful.key}" cause harm before the question is answered`
}
