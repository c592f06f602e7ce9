import type { Failure, FailureKind } from '../contract/ports.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { messageOf } from '../../dsl/util/text.ts'

type RefusalDetails = Partial<Pick<StepFailure, 'code' | 'guard' | 'needs'>>

/** A step failed. Thrown by `Ports.call`, and by everything that evaluates a part of a step. */
export class StepFailure extends Error {
  override readonly name = 'StepFailure'
  readonly kind: FailureKind
  /** See `StepProblem`. */
  readonly code: string | undefined
  /** The engine's guard that refused the step. */
  readonly guard: string | undefined
  /** The harm for which the step lacks an approval. */
  readonly needs: Harm | undefined

  constructor(kind: FailureKind, message: string, { guard, code = guard, needs }: RefusalDetails = {}) {
    super(message)
    this.kind = kind
    this.code = code
    this.guard = guard
    this.needs = needs
  }
}

/** The interpreter's own refusal of a step. */
export const refused = (code: RefusalCode, message: string): StepFailure =>
  new StepFailure('refused', message, { code })

/** The run was asked to cancel. Thrown by every port that waits. */
export class RunCancelled extends Error {
  override readonly name = 'RunCancelled'
}

/** Leaves the step at `path`, so that its `rescue` steps can run. */
export class RescueNeeded extends Error {
  override readonly name = 'RescueNeeded'
  readonly path: string
  /** The failure was in another branch, which ran at the same time. */
  readonly inOtherBranch: boolean

  constructor(path: string, inOtherBranch = false) {
    super(path)
    this.path = path
    this.inOtherBranch = inOtherBranch
  }
}

/** An `always` step failed. The failure is recorded, and the next `always` step runs. */
export class AlwaysStepFailed extends Error {
  override readonly name = 'AlwaysStepFailed'
}

/** Leaves the called runbook at `path`, so that it starts again from its first step. */
export class CallRestarted extends Error {
  override readonly name = 'CallRestarted'
  readonly path: string

  constructor(path: string) {
    super(path)
    this.path = path
  }
}

export function failureOf(
  { kind, message, code, guard }: StepFailure,
  step: string,
  summary: string,
): Failure {
  return { kind, message, step, summary, ...(code && { code }), ...(guard !== undefined && { guard }) }
}

/** Evaluates a part of a step. Every error becomes a `StepFailure`. */
export function orStepFailure<Value>(work: () => Value): Value {
  try {
    return work()
  } catch (error) {
    if (error instanceof StepFailure) throw error
    throw new StepFailure('failed', messageOf(error))
  }
}
