import type { Failure, FailureKind } from '../contract/ports.ts'
import type { Harm } from '../../dsl/program/harm.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { messageOf } from '../../dsl/util/text.ts'

type RefusalDetails = Partial<Pick<StepFailure, 'code' | 'guard' | 'needs'>>

/** A step failed. Thrown by `Ports.call` and by any code that evaluates part of a step. */
export class StepFailure extends Error {
  override readonly name = 'StepFailure'
  readonly kind: FailureKind
  /** See `StepProblem`. */
  readonly code: string | undefined
  /** The engine guard that refused the step. */
  readonly guard: string | undefined
  /** The impact that must be approved before the step can run, such as an outage. */
  readonly needs: Harm | undefined

  constructor(kind: FailureKind, message: string, { guard, code = guard, needs }: RefusalDetails = {}) {
    super(message)
    this.kind = kind
    this.code = code
    this.guard = guard
    this.needs = needs
  }
}

/** Ends a pause for a maintenance window, which has opened or is closed for another reason. */
export class WindowChanged extends StepFailure {
  constructor() {
    super('refused', 'the run went on, because the window had opened or the policy had changed', {
      guard: 'window',
    })
  }
}

/** Creates a refusal that comes from the interpreter itself. */
export const refused = (code: RefusalCode, message: string): StepFailure =>
  new StepFailure('refused', message, { code })

/** Cancellation of the run was requested. Thrown by every port that waits. */
export class RunCancelled extends Error {
  override readonly name = 'RunCancelled'
}

/** Unwinds to the step at `path` so that its `rescue` steps can run. */
export class RescueNeeded extends Error {
  override readonly name = 'RescueNeeded'
  readonly path: string
  /** True if the failure occurred in another, concurrent branch. */
  readonly inOtherBranch: boolean

  constructor(path: string, inOtherBranch = false) {
    super(path)
    this.path = path
    this.inOtherBranch = inOtherBranch
  }
}

/** An `always` step failed. The failure is recorded and the next `always` step runs. */
export class AlwaysStepFailed extends Error {
  override readonly name = 'AlwaysStepFailed'
}

/** Unwinds to the called runbook at `path` so that it restarts from its first step. */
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

/** Evaluates part of a step, converting any error to a `StepFailure`. */
export function orStepFailure<Value>(work: () => Value): Value {
  try {
    return work()
  } catch (error) {
    if (error instanceof StepFailure) throw error
    throw new StepFailure('failed', messageOf(error))
  }
}
