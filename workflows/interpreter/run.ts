import { remedyNote, withoutOnward } from './after-remedy.ts'
import { escaped } from './escaped.ts'
import type { Program, Step } from '../../dsl/program/program.ts'
import type { Memory } from './memory.ts'
import { defined, type Json } from '../../dsl/util/json.ts'
import { reloadQuestion } from './reload.ts'
import type { BranchTurns } from './branch-turns.ts'
import type { Outline } from './outline.ts'
import type { StepAt, StepContext } from './step-context.ts'
import type {
  ActionCall,
  Approval,
  Decision,
  Failure,
  OverrideRequest,
  Ports,
  Reload,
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
  /** The latest early question, until its answer has been applied. */
  early?: { readonly isOpen: boolean; readonly waiting: Waiting; withdraw(): Promise<void> } | undefined
  watch?: Watch | undefined
  hooks?: Hooks | undefined
  /** The latest rejection of a question that `sharesRejection`. */
  rejection?: Decision
  report(phase: RunPhase, waiting?: Waiting): void
}

/** Notices members that stop serving after a custom change. */
export interface Watch {
  readonly turns: BranchTurns
  /** The number of times that an operator has decided about stopped members. */
  decisions: number
  /** Names the check that has failed. */
  readonly summary: string
  /** Makes a change. Throws `StepFailure` instead if an earlier one has stopped a member elsewhere. */
  around(at: CallAt, change: () => Promise<Json>): Promise<Json>
  /** Checks the members after the last step. Throws `StepFailure` if one has stopped. */
  requireServing(): Promise<void>
  /** Lets the run go on without the members that have stopped. */
  accept(): void
}

/** Calls the runbooks that the inventory names for a cluster. */
export interface Hooks {
  /** The number of times that an operator has decided about a failed hook. */
  readonly decisions: number
  /** The hook that holds the run back. */
  readonly failed: { readonly summary: string; readonly skippable: boolean } | undefined
  /** Makes a change after the hooks that are due. Throws `StepFailure` instead if one fails. */
  around(at: CallAt, change: () => Promise<Json>): Promise<Json>
  /** Runs the hooks for members that are healthy again. A failure holds back the next step. */
  returnHealthy(side: 'before' | 'after', step: string): Promise<void> | undefined
  /** Does so after the last step. Throws `StepFailure` if a hook fails. */
  requireReturned(): Promise<void>
  /** Throws `StepFailure` while a failed hook holds the run back. */
  refuseIfFailed(): void
  /** Applies a decision about the failed hook, which has held back this step. `note` says who would have skipped it. */
  decided(step: string, decision: Decision, note: string): Promise<void>
}

/** The concurrent branches of one step, each with its own `Direction`. */
export interface Fork {
  /** Runs up to `most` branches concurrently. If `abandoned` is true, the branch must not start any step. */
  run(
    most: number,
    runBranch: (direction: Direction, index: number, abandoned: boolean) => Promise<void> | undefined,
  ): Promise<void>
  /** Restores the results of branches that all finished in a previous execution. */
  recall(recallBranch: (direction: Direction, index: number) => void): void
}

/**
 * Determines how a walker treats its steps. `Forward` is for the runbook's steps, `Backward` for the undo steps of a
 * rollback, and `Always` for steps that run after a step regardless of its outcome.
 */
export interface Direction {
  /** True if the steps are part of a rollback. */
  readonly undo: boolean
  readonly phase: RunPhase
  /** True if the steps run to completion even after cancellation is requested. */
  readonly ignoresCancel: boolean

  /** Returns the failure of the step at `path` that a previous execution of this run was still handling. */
  openFailure?(path: string): Failure | undefined
  /** Waits until a step can start. Throws if the run ends or the enclosing steps were abandoned. */
  beforeStep(step: Step, context: StepContext): Promise<void>
  /** Checks the preconditions of all changes if the check is due before this step. Throws if the run ends. */
  preflight?(step: Step): Promise<void> | undefined
  /** Opens a question without waiting for the answer. */
  askEarly?(at: StepAt, summary: string, approval: Approval): void
  /** Waits for the answer to an early question if this step needs it. Throws `StepFailure` if it was refused. */
  collectAnswer?(at: StepAt): Promise<void> | undefined
  /** Creates concurrent branches for a step. If this method is absent, branches run sequentially. */
  fork?(path: string, count: number): Fork
  /** Waits for another branch, and lets that branch ask questions meanwhile. Then acts like `beforeStep`. */
  idle?(at: StepAt, until: () => Promise<void>): Promise<void>
  /** Records that a step's nested steps are starting. */
  entered?(step: Step, context: StepContext): void
  /** Records that a step finished, in this execution or a previous one. */
  ended(step: Step, context: StepContext, status: StepResult['status']): void
  /** Decides how the run continues after a failure. Throws if the run ends or unwinds the enclosing steps. */
  handleFailure(step: Step, context: StepContext, failure: Failure): Promise<'retry' | 'continue'>
  /** Asks for approval. Throws `StepFailure` if the request is rejected or expires. */
  ask(at: StepAt, summary: string, approval: Approval, shared?: SharedQuestion): Promise<Decision>
  /**
   * Returns the direction for a step's `always` steps. If `ending` is true, the run ends after them. If this method is
   * absent, they run in this direction.
   */
  always?(ending: boolean): Direction
}

/**
 * A question that several branches may need to ask at once. Both functions are called while the other branches wait.
 */
export interface SharedQuestion {
  isAnswered(): boolean
  approved(decision: Decision): void
  /** If set, a rejection also answers the branches that are waiting to ask. */
  readonly sharesRejection?: true
}

/** An action call, with the step and the run that make it. */
export interface CallAt extends StepAt {
  readonly run: Run
  readonly direction: Direction
  readonly call: ActionCall
}

/**
 * Displays a question and waits until one of the offered decisions is made. `build` is called again whenever the
 * question is out of date.
 */
export async function askForDecision(run: Run, build: () => Waiting, phase: RunPhase): Promise<Decision> {
  const { ports, memory, report, early } = run
  const asked = build()
  if (early?.isOpen) await early.withdraw()
  const checking = ports.checkCommands?.((asked.approval ?? asked.failure).message)
  let question = checking ? withCaveat(asked, await checking) : asked
  try {
    for (;;) {
      const canReload = ports.reload && !question.approval && ({ canReload: true } as const)
      const waiting = withoutOnward(run, { ...question, ...canReload })
      report('waiting', waiting)
      const decision = await ports.decide(waiting, memory.state)
      if (decision && !decision.reload && waiting.offers.includes(decision.kind)) return decision
      const ofEdit = decision?.reload && (await offerReload(run, waiting, decision, decision.reload))
      const remedy = ports.remedies?.().at(-1)
      const note = ofEdit ?? (remedy && remedyNote(remedy))
      question = { ...build(), ...defined({ note }) }
    }
  } finally {
    report(phase)
  }
}

/** Asks whether to go on with a corrected runbook, and does so. Otherwise, returns what became of the edit. */
async function offerReload(
  { ports, memory, report }: Run,
  failed: Waiting,
  retry: Decision,
  reload: Reload,
): Promise<string | undefined> {
  const question = reloadQuestion(failed, retry, reload, { ask: memory.nextAsk(), sinceMs: ports.now() })
  report('waiting', question)
  const answer = await ports.decide(question, memory.state)
  if (answer === undefined) return undefined
  if (answer.kind === 'reject')
    return `${answer.by} rejected the corrected runbook${afterColon(answer.reason)}`
  report(failed.rollingBack ? 'rollingBack' : 'running')
  return `The run keeps its runbook. ${await ports.reload?.(reload, retry, memory.state)}`
}

/** Adds the result of `Ports.checkCommands` to a question or a failure. */
export function withCaveat<Shown extends Pick<Waiting, 'failure' | 'approval'>>(
  shown: Shown,
  caveat: string,
): Shown {
  const { failure, approval } = shown
  if (caveat === '') return shown
  if (!approval) return { ...shown, failure: { ...failure, message: `${failure.message}\n${caveat}` } }
  const markdown = `${approval.markdown}\n\n${escaped(caveat, caveat.length)}`
  return { ...shown, approval: { ...approval, message: `${approval.message}\n\n${caveat}`, markdown } }
}

/** Records that the run is continuing past a failed or skipped step. */
export function passOver(
  run: Run,
  direction: Direction,
  { step, context }: StepAt,
  status: 'skipped' | 'failed',
  note: string,
): 'continue' {
  const atMs = run.ports.now()
  const result: StepResult = { status, note, startedMs: atMs, endedMs: atMs }
  run.memory.keep(context.path, result, direction.undo)
  run.outline.mark(context.path, result)
  direction.ended(step, context, status)
  run.report(direction.phase)
  return 'continue'
}

export const skippedBy = ({ by, reason }: Decision): string => `skipped by ${by}${afterColon(reason)}`

export type StepWithBody = Extract<Step, { readonly steps: readonly Step[] }>

export const hasBody = (step: Step): step is StepWithBody => 'steps' in step

/** True if a step may change something. */
export const isEffect = (program: Program, step: Step): boolean =>
  step.kind === 'manual' || (step.kind === 'uses' && program.actions[step.uses]?.effect !== 'read')
