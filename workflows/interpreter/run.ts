import type {
  CallStep,
  ForEachStep,
  GroupStep,
  ParallelStep,
  Program,
  Step,
} from '../../dsl/program/program.ts'
import type { Memory } from './memory.ts'
import type { Outline } from './outline.ts'
import type { StepContext } from './step-context.ts'
import type {
  Approval,
  Decision,
  Failure,
  OverrideRequest,
  Ports,
  RunPhase,
  StepResult,
  Waiting,
} from '../contract/ports.ts'
import { afterColon } from '../../dsl/util/text.ts'

/** The program, ports and state that all parts of the interpreter share during one run. */
export interface Run {
  readonly program: Program
  readonly ports: Ports
  readonly memory: Memory
  readonly outline: Outline
  /** The cluster whose lock the run holds. */
  readonly locked: string | undefined
  readonly override: OverrideRequest | undefined
  report(phase: RunPhase, waiting?: Waiting): void
}

/** The branches of one step, each with a direction of its own. */
export interface Fork {
  /** Runs at most `most` of them at the same time. `abandoned` tells a branch that it can begin no step. */
  run(
    most: number,
    runBranch: (direction: Direction, index: number, abandoned: boolean) => Promise<void> | undefined,
  ): Promise<void>
  /** Goes through branches that have all ended in a former execution. */
  recall(recallBranch: (direction: Direction, index: number) => void): void
}

/**
 * How a walker treats the steps it goes through. `Forward` is for the steps of the runbook, `Backward` for the undo
 * steps of a rollback, and `Always` for the steps that follow a step however it ended.
 */
export interface Direction {
  /** True if the steps are part of a rollback. */
  readonly undo: boolean
  readonly phase: RunPhase
  /** True if the steps run to their end although the run was asked to cancel. */
  readonly ignoresCancel: boolean
  result(path: string): StepResult | undefined
  saveResult(path: string, result: StepResult): void
  /** The failure of the step at a path that a former execution of this run was still handling when it ended. */
  openFailure(path: string): Failure | undefined
  /** Waits until a step may begin. Throws if the run ends or if the steps around it were abandoned. */
  beforeStep(step: Step, context: StepContext): Promise<void>
  /** Checks the preconditions of all changes, if that is due before this step. Throws if the run ends. */
  preflight?(step: Step): Promise<void> | undefined
  /** Returns how the branches of a step run at the same time. Without it, they run one after another. */
  fork?(path: string, count: number): Fork
  /** Records that the steps inside a step begin. */
  entered?(step: Step, context: StepContext): void
  /** Records that a step ended, in this execution or in a former one. */
  ended(step: Step, context: StepContext, status: StepResult['status']): void
  /** Decides how the run continues after a failure. Throws if the run ends or leaves the steps around this one. */
  handleFailure(step: Step, context: StepContext, failure: Failure): Promise<'retry' | 'continue'>
  /** Asks people for an approval. Throws `StepFailure` if they reject it or if it expires. */
  ask(
    step: Step,
    context: StepContext,
    summary: string,
    approval: Approval,
    shared?: SharedQuestion,
  ): Promise<Decision>
  /** The direction for the `always` steps of a step. With `ending`, the run ends after them. */
  always(ending: boolean): Direction
}

/** A question that several branches may have at once. Both functions are called while the other branches wait. */
export interface SharedQuestion {
  isAnswered(): boolean
  approved(): void
}

/** Asks people until they decide on something that is offered. The run shows the question meanwhile. */
export async function askPeople(
  { ports, report }: Run,
  waiting: Waiting,
  phase: RunPhase,
): Promise<Decision> {
  for (;;) {
    report('waiting', waiting)
    try {
      const decision = await ports.decide(waiting)
      if (waiting.offers.includes(decision.kind)) return decision
    } finally {
      report(phase)
    }
  }
}

/** Records that the run continues without a step that failed or was skipped. */
export function passOver(
  run: Run,
  direction: Direction,
  { step, context }: { readonly step: Step; readonly context: StepContext },
  status: 'skipped' | 'failed',
  note: string,
): 'continue' {
  const atMs = run.ports.now()
  const result: StepResult = { status, note, startedMs: atMs, endedMs: atMs }
  direction.saveResult(context.path, result)
  run.outline.mark(context.path, result)
  direction.ended(step, context, status)
  run.report(direction.phase)
  return 'continue'
}

export const skippedBy = ({ by, reason }: Decision): string => `skipped by ${by}${afterColon(reason)}`

export type StepWithBody = ForEachStep | GroupStep | ParallelStep | CallStep

export const hasBody = (step: Step): step is StepWithBody =>
  step.kind === 'forEach' || step.kind === 'steps' || step.kind === 'parallel' || step.kind === 'call'
