import { everyStep } from '../../dsl/program/every-step.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import type { Failure, UnmetPrecondition } from '../contract/ports.ts'
import { isEffect, type Run } from './run.ts'
import { countOf, firstLines } from '../../dsl/util/text.ts'

/** How long a preflight check stays valid. If an answer takes longer, the check is repeated before the first change. */
const freshMs = 5 * 60_000

/**
 * True if the preconditions of all changes must be checked before this step. They are checked before the run's first
 * question and before its first change. Concurrent steps are checked before they fork.
 */
export function isPreflightDue({ program, ports, memory }: Run, step: Step): boolean {
  if (ports.preflight === undefined || memory.preflight === 'over') return false
  const steps = stepsBegunWith(step)
  const changes = steps.some((one) => isEffect(program, one))
  if (!changes && !steps.some(({ kind }) => kind === 'approve' || kind === 'ask')) return false
  if (memory.preflight === undefined || ports.now() - memory.preflight > freshMs) return true
  if (changes) memory.preflight = 'over'
  return false
}

/** Checks the preconditions of all changes. If one is not met, returns the refusal that ends the run. */
export async function checkPreconditions(run: Run, step: Step): Promise<Failure | undefined> {
  const { program, ports, memory, outline } = run
  const unmet = (await ports.preflight?.(memory.state().results)) ?? []
  const [first] = unmet
  if (first === undefined) {
    memory.preflight = beginsChange(program, step) ? 'over' : ports.now()
    return undefined
  }
  const { step: path, summary, code } = first
  const message = refusalText(unmet)
  outline.mark(path, { status: 'failed', note: message })
  return { kind: 'refused', step: path, summary, message, ...(code && { code }) }
}

/** Lists the distinct reasons so that they can all be fixed at once. */
export function refusalText(unmet: readonly UnmetPrecondition[]): string {
  const reasons = [...new Set(unmet.map(({ why }) => why))]
  const more = (count: number) => `${countOf(count, 'more step')} would be refused.`
  return firstLines(reasons, mostReasons, more).join(' ')
}

const mostReasons = 5

const beginsChange = (program: Program, step: Step): boolean =>
  stepsBegunWith(step).some((one) => isEffect(program, one))

const stepsBegunWith = (step: Step): readonly Step[] =>
  step.kind === 'parallel' || (step.kind === 'forEach' && step.maxParallel !== undefined)
    ? everyStep(step.steps)
    : [step]
