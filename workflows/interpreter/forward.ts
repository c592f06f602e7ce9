import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { outdatedStep } from '../../dsl/program/outdated.ts'
import { isQuestion, type OnFailure, type Step } from '../../dsl/program/program.ts'
import { consentTo } from '../../dsl/policy/decision-names.ts'
import { listed } from '../../dsl/util/near.ts'
import { defined } from '../../dsl/util/json.ts'
import type { Tally } from '../contract/run-api.ts'
import { changedByRemedy, namesOfStep, namesToUndo, whyLeftInPlace } from './after-remedy.ts'
import { Always } from './always.ts'
import { notAnswered, rejected, withheldWhileAsked, withHooksNamed } from './approval.ts'
import { type Backward, RollbackWithdrawn } from './backward.ts'
import { type Branch, BranchCoordinator } from './branch-coordinator.ts'
import { renderText } from './summary.ts'
import { CallRestarted, failureOf, RescueNeeded, StepFailure } from './failure.ts'
import { memberStopped } from './stopped-members.ts'
import { rollbackChanges } from './rollback-changes.ts'
import { contextOf, isWithin, type StepAt, type StepContext } from './step-context.ts'
import type { Approval, Decision, DecisionKind, Failure, StepResult, Waiting } from '../contract/ports.ts'
import { checkPreconditions, isPreflightDue } from './preflight.ts'
import {
  askForDecision,
  type Direction,
  type Fork,
  hasBody,
  type Hooks,
  isEffect,
  passOver,
  type Run,
  type SharedQuestion,
  skippedBy,
  type Watch,
} from './run.ts'
import { hookFailed } from './hooks.ts'
import { fewNames } from './loop-limits.ts'
import { EndOfRun } from './run-end.ts'
import { upcomingChanges } from './upcoming.ts'
import { type UndoEntry, UndoStack } from './undo-stack.ts'
import { questionOf } from './harm-approval.ts'
import { EarlyQuestion } from './early-question.ts'

interface FailedStep extends StepAt {
  readonly failure: Failure
}

interface InBranch {
  readonly coordinator: BranchCoordinator
  readonly branch: Branch
}

/** Runs the steps of a runbook. After a failure it asks for a decision, unless the runbook specifies what to do. */
export class Forward implements Direction {
  readonly undo = false
  readonly phase = 'running'
  readonly ignoresCancel = false
  readonly #run: Run
  readonly #backward: Backward
  /** The stack of this branch, or the run's stack outside of branches. */
  readonly #stack: UndoStack
  readonly #runStack: UndoStack
  /** Set when running in a concurrent branch. */
  readonly #inBranch: InBranch | undefined
  /**
   * A decision to end the run, made in response to an approval request. The decision applies to the step failure that
   * follows.
   */
  #decided: Decision | undefined
  /** True if the next failure is an explicit rejection, which neither `rescue` nor `continue` can bypass. */
  #saidNo = false
  /** The summary of an early question whose refusal causes the next failure. */
  #refusedEarly: string | undefined

  constructor(run: Run, backward: Backward, runStack = new UndoStack(), inBranch?: InBranch) {
    this.#run = run
    this.#backward = backward
    this.#runStack = runStack
    this.#stack = inBranch?.branch.stack ?? runStack
    this.#inBranch = inBranch
  }

  beforeStep(step: Step, context: StepContext): Promise<void> {
    if (!this.#run.memory.rollback) this.#run.hooks?.refuseIfFailed()
    if (this.#inBranch) return this.#inBranch.coordinator.beforeStep(this.#inBranch.branch, { step, context })
    return this.#run.ports.boundary(this.#run.memory.state, 'step')
  }

  async idle(at: StepAt, until: () => Promise<void>): Promise<void> {
    await this.#inBranch?.coordinator.idle(this.#inBranch.branch, at, until)
  }

  /** Waits for a decision while a member has stopped serving after the run's last changes, or its hook fails. */
  async checkMembers(root: StepContext): Promise<void> {
    const { watch, hooks } = this.#run
    const context = contextOf(lastCheck, root)
    // An earlier execution may have begun a rollback from here.
    for (let failure = this.openFailure(context.path); ; failure = undefined) {
      try {
        if (!failure) {
          await watch?.requireServing()
          return await hooks?.requireReturned()
        }
      } catch (error) {
        if (!(error instanceof StepFailure)) throw error
        failure = failureOf(error, context.path, watch?.summary ?? '')
      }
      await this.handleFailure(lastCheck, context, failure)
    }
  }

  preflight(step: Step): Promise<void> | undefined {
    if (this.#inBranch || !isPreflightDue(this.#run, step)) return undefined
    return this.#requirePreconditions(step)
  }

  async #requirePreconditions(step: Step): Promise<void> {
    const failure = await checkPreconditions(this.#run, step)
    if (failure) throw this.#failedEnd({ failure })
  }

  fork(path: string, count: number): Fork {
    const coordinator = this.#inBranch?.coordinator ?? new BranchCoordinator(this.#run)
    const group = coordinator.group(path, this.#inBranch?.branch.group)
    const directions = this.#stack.fork(count).map((stack) => {
      const inBranch = { coordinator, branch: { group, stack } }
      return new Forward(this.#run, this.#backward, this.#runStack, inBranch)
    })
    const join = () => this.#stack.join(this.#run.memory.order)
    return {
      run: async (most, runBranch) => {
        try {
          await coordinator.runAll(group, { count, most }, (index, abandoned) =>
            runBranch(directions[index] ?? this, index, abandoned),
          )
        } finally {
          join()
        }
      },
      recall(recallBranch) {
        directions.forEach(recallBranch)
        join()
      },
    }
  }

  openFailure(path: string): Failure | undefined {
    const { rollback } = this.#run.memory
    return rollback?.failure.step === path ? rollback.failure : this.#run.memory.leftFor(path)?.[1]
  }

  entered(step: Step, context: StepContext): void {
    this.#stack.groupBegan(step, context)
  }

  ended(step: Step, context: StepContext, status: StepResult['status']): void {
    const tried = this.#run.memory.tried(context.path)
    if (hasBody(step)) this.#stack.groupEnded(context)
    else if (status === 'rescued') return
    else if ((status === 'done' || tried) && isEffect(this.#run.program, step))
      this.#stack.performed(step, context)
    if (step.noReturn && (status === 'done' || tried === 'unknown'))
      this.#stack.passedNoReturn(noReturnReason(step, context), context.path)
  }

  async handleFailure(step: Step, context: StepContext, failure: Failure): Promise<'retry' | 'continue'> {
    const failed = { step, context, failure: { ...failure, summary: this.#refusedEarly ?? failure.summary } }
    this.#refusedEarly = undefined
    this.#mark(failed, 'failed')
    // Report the failure immediately, because the question may have to wait for other branches.
    if (this.#inBranch) this.#run.report(this.phase)
    const rescuer = this.#run.memory.leftFor(context.path)?.[0]
    if (rescuer !== undefined) return this.#leaveForRescue(failed, rescuer)
    const { watch, hooks, memory } = this.#run
    if (watch && failure.code === memberStopped && !memory.rollback)
      return this.#askAboutMembers(failed, watch)
    if (hooks && failure.code === hookFailed && !memory.rollback) return this.#askAboutHook(failed, hooks)
    if ((failure.code === outdatedStep || failure.code === changedByRemedy) && !memory.rollback)
      return this.#whileOthersWait(failed, async () => {
        if (this.#run.early?.isOpen) await this.#run.early.withdraw()
        return this.#askAboutFailure(failed)
      })
    const saidNo = this.#saidNo
    this.#saidNo = false
    if (!this.#run.memory.rollback && !this.#decided && !saidNo) {
      if (step.onFailure === 'continue') return passOver(this.#run, this, failed, 'failed', failure.message)
      if (context.rescuer !== undefined) return this.#leaveForRescue(failed, context.rescuer)
    }
    return this.#whileOthersWait(failed, () => this.#handleUnrescued(failed))
  }

  /** Asks about members that an earlier step has stopped. Neither `rescue` nor `onFailure` can bypass this. */
  #askAboutMembers(at: FailedStep, watch: Watch): Promise<'retry' | 'continue'> {
    const failed = { ...at, failure: { ...at.failure, summary: watch.summary } }
    const { decisions } = watch
    return this.#whileOthersWait(failed, async () => {
      // One decision applies to all branches that were held back.
      if (watch.decisions > decisions) return 'retry'
      watch.decisions++
      return this.#askAboutFailure(failed)
    })
  }

  /** Asks about a hook that has held a step back. Neither `rescue` nor `continue` can bypass this. */
  #askAboutHook(at: FailedStep, hooks: Hooks): Promise<'retry' | 'continue'> {
    const { summary, message } = at.failure
    const held = at.step === lastCheck ? '' : `\nThe run has stopped before "${summary}".`
    const failure = {
      ...at.failure,
      kind: 'failed',
      summary: hooks.failed?.summary ?? summary,
      message: message + held,
    } as const
    const failed = { ...at, failure }
    const { decisions } = hooks
    return this.#whileOthersWait(failed, async () => {
      if (hooks.decisions > decisions) return 'retry'
      if (this.#run.early?.isOpen) await this.#run.early.withdraw()
      const endsRun = at.step.onFailure === 'fail' && !this.#mayHaveChanged && !hooks.failed?.skippable
      if (endsRun) throw this.#failedEnd(failed)
      return this.#askAboutFailure(failed)
    })
  }

  always(ending: boolean): Direction {
    return new Always(this.#run, this.#stack, ending)
  }

  /**
   * Asks a question. The user can also respond with `rollback` or `abort`, in which case the step fails and that
   * decision determines how the failure is handled.
   */
  async ask(at: StepAt, summary: string, approval: Approval, shared?: SharedQuestion): Promise<Decision> {
    const { step, context } = at
    const failure: Failure = { ...notAnswered(approval), step: context.path, summary }
    const failed = { step, context, failure }
    const ask = () => {
      const build = () => {
        const waiting = this.#approvalQuestion(failed, approval)
        this.#run.outline.mark(context.path, { status: 'asking', note: '' })
        return waiting
      }
      return askForDecision(this.#run, build, this.phase)
    }
    const endsRun = ({ kind }: Decision) => kind === 'rollback' || kind === 'abort'
    const { rejection: earlier } = this.#run
    const askOnce = async (question: SharedQuestion): Promise<Decision> => {
      const { rejection } = this.#run
      if (question.sharesRejection && rejection && rejection !== earlier) return rejection
      if (question.isAnswered()) return { kind: 'approve', by: '', reason: '' }
      const decision = await ask()
      if (decision.kind === 'approve') question.approved(decision)
      if (decision.kind === 'reject' && question.sharesRejection) this.#run.rejection = decision
      return decision
    }
    const decision = await this.#whileOthersWait(failed, shared ? () => askOnce(shared) : ask, endsRun)
    if (decision.kind === consentTo(approval)) return decision
    // If an override is rejected, the step fails with the guard's refusal, as if the question had never been asked.
    this.#saidNo =
      decision.kind === 'reject' &&
      (shared !== undefined || (isQuestion(step) && this.#run.program.rejectionsStand === true))
    if (decision.kind === 'reject') throw rejected(approval, decision)
    this.#decided = decision
    throw new StepFailure(failure.kind, failure.message)
  }

  askEarly(at: StepAt, summary: string, approval: Approval): void {
    const run = this.#run
    const failure: Failure = { ...notAnswered(approval), step: at.context.path, summary }
    const waiting = this.#approvalQuestion({ ...at, failure }, approval, true)
    const takesBack = ['whatever the run has prepared since it asked', ...waiting.takesBack]
    const { rollbackSteps: _incomplete, ...known } = waiting
    run.early = new EarlyQuestion(run, { ...known, takesBack }, approval)
    run.outline.mark(failure.step, { status: 'asking', note: '' })
    run.report(this.phase)
  }

  collectAnswer(at: StepAt): Promise<void> | undefined {
    const { early } = this.#run
    const isShown = !hasBody(at.step) && at.step.kind !== 'set'
    return early instanceof EarlyQuestion && isShown && !this.#inBranch
      ? this.#collectAnswer(early, at)
      : undefined
  }

  async #collectAnswer(early: EarlyQuestion, { step, context }: StepAt): Promise<void> {
    const run = this.#run
    const isEarly = step.kind === 'approve' && step.early
    if (step.kind === 'approve' && !early.includes(questionOf(run, step, context))) await early.withdraw()
    else if ((isQuestion(step) && !isEarly) || run.ports.mustContinueAsNew?.()) await early.closed
    if (early.isOpen) return
    run.early = undefined
    const { refusal, approval, waiting } = early
    if (!refusal) return
    this.#refusedEarly = waiting.failure.summary
    this.#saidNo = refusal.kind === 'reject'
    if (refusal.kind === 'reject') throw rejected(approval, refusal)
    this.#decided = refusal
    throw new StepFailure(waiting.failure.kind, waiting.failure.message)
  }

  /** Lists the run's changes so far, including those that were rolled back. */
  tally(): Tally {
    const { undone, incomplete } = this.#backward
    const unsure = new Set([...this.#run.memory.triedPaths, ...incomplete])
    const done = this.#runStack.effects.filter((path) => !unsure.has(path) && !undone.has(path))
    return {
      done: this.#namesOf(done),
      unsure: this.#namesOf([...unsure].filter((path) => !undone.has(path))),
      undone: this.#namesOf([...undone]),
    }
  }

  #whileOthersWait<Value>(
    at: StepAt,
    work: () => Promise<Value>,
    staysOpen?: (value: Value) => boolean,
  ): Promise<Value> {
    if (!this.#inBranch) return work()
    return this.#inBranch.coordinator.decide(this.#inBranch.branch, at, work, staysOpen)
  }

  async #handleUnrescued(failed: FailedStep): Promise<'retry' | 'continue'> {
    if (this.#run.early?.isOpen) await this.#run.early.withdraw()
    const begun = this.#run.memory.rollback
    if (begun) return this.#askAboutFailure(failed, await this.#rollBack(failed, begun.decision))
    const decision = this.#decided
    this.#decided = undefined
    if (decision) return this.#carryOut(decision, failed)
    switch (onFailureOf(failed, this.#run.memory.approved.length > 0)) {
      case 'fail':
        if (failed.context.calls.length > 0 && this.#mayHaveChanged) return this.#askAboutFailure(failed)
        throw this.#failedEnd(failed)
      case 'rollback':
        if (this.#whyNoRollback(failed) === undefined)
          return this.#askAboutFailure(failed, await this.#rollBack(failed))
        if (this.#isAsBefore(failed)) throw this.#failedEnd(failed)
        return this.#askAboutFailure(failed)
      case 'continue':
      case 'pause':
        if ((endsIfUnchanged(failed.step) || failed.failure.guard === 'window') && !this.#mayHaveChanged)
          throw this.#failedEnd(failed)
        return this.#askAboutFailure(failed)
    }
  }

  /** A hook shows its own failure, and the step that it holds back has not begun. */
  #mark({ context, failure }: FailedStep, status: 'failed' | 'waiting'): void {
    const view =
      failure.code === hookFailed
        ? ({ status: 'pending', note: '' } as const)
        : { status, note: failure.message }
    this.#run.outline.mark(context.path, view)
  }

  #failedEnd({ failure }: Pick<FailedStep, 'failure'>): EndOfRun {
    return new EndOfRun({ kind: 'failed', failure, tally: this.tally() })
  }

  /** Unwinds from the failed step to the step at `rescuer`. The effects of the unwound steps can still be undone. */
  #leaveForRescue({ step, context, failure }: FailedStep, rescuer: string): never {
    const { memory } = this.#run
    const left = this.#inBranch?.coordinator.leaveFor(this.#inBranch.branch, context.rescuer ?? rescuer)
    // If several branches fail, the rescue handles the first failure. The others are only recorded.
    const isLater = left?.first === false && memory.rescued(rescuer)?.step !== context.path
    memory.keepFailure(isLater ? context.path : rescuer, failure)
    this.ended(step, context, 'failed')
    throw left?.error ?? new RescueNeeded(rescuer)
  }

  get #mayHaveChanged(): boolean {
    return this.#runStack.effects.length > 0 || this.#run.memory.triedPaths.length > 0
  }

  /** Asks how to handle a failure. `note` explains why a rollback was withdrawn. */
  async #askAboutFailure(failed: FailedStep, note?: string): Promise<'retry' | 'continue'> {
    this.#mark(failed, 'waiting')
    const build = () => this.#failureQuestion(failed, note)
    return this.#carryOut(await askForDecision(this.#run, build, this.phase), failed)
  }

  async #carryOut(decision: Decision, failed: FailedStep): Promise<'retry' | 'continue'> {
    if (failed.failure.code === hookFailed) {
      await this.#run.hooks?.decided(failed.context.path, decision, skippedBy(decision))
      if (decision.kind === 'skip' || decision.kind === 'retry') return 'retry'
    }
    if (decision.kind === 'skip' && failed.failure.code === memberStopped) {
      this.#run.watch?.accept()
      return 'retry'
    }
    if (decision.kind === 'skip') return passOver(this.#run, this, failed, 'skipped', skippedBy(decision))
    if (decision.kind === 'abort')
      throw new EndOfRun({ kind: 'aborted', failure: failed.failure, decision, tally: this.tally() })
    if (decision.kind !== 'rollback') return this.#retry(failed)
    return this.#askAboutFailure(failed, await this.#rollBack(failed, decision))
  }

  /** Retries the step, or the enclosing called runbook if retrying the step alone would just fail again. */
  #retry(failed: FailedStep): 'retry' {
    const call = failsAgain(failed.step) ? this.#unchangedCall(failed) : undefined
    if (call === undefined) return 'retry'
    this.#run.memory.forget(call)
    this.#runStack.restarted(call)
    throw new CallRestarted(call)
  }

  /** Returns the outermost enclosing call that has changed nothing and can therefore be restarted. */
  #unchangedCall({ context }: FailedStep): string | undefined {
    const { triedPaths } = this.#run.memory
    return context.calls.find(
      (call) => this.#runStack.unchanged(call) && !triedPaths.some((path) => isWithin(path, call)),
    )
  }

  #failureQuestion(failed: FailedStep, note: string | undefined): Waiting {
    const isFutile = failsAgain(failed.step) && failed.failure.code !== hookFailed
    const call = isFutile ? this.#unchangedCall(failed) : undefined
    const rollback = this.#whyNoRollback(failed)
    const withheld = {
      ...(isFutile && call === undefined ? { retry: whyNoRetry } : {}),
      ...defined({ skip: this.#whyNoSkip(failed) }),
      ...(rollback !== undefined && { rollback }),
    }
    const anew = call === undefined ? undefined : this.#run.outline.summary(call)
    const kinds = ['retry', 'skip', 'rollback', 'abort'] as const
    const rollbackFailed = note === undefined ? undefined : (true as const)
    return { ...this.#question(failed, kinds, withheld), ...defined({ anew, note, rollbackFailed }) }
  }

  #whyNoSkip({ step, failure }: FailedStep): string | undefined {
    if (failure.code === hookFailed)
      return this.#run.hooks?.failed?.skippable
        ? undefined
        : 'the cluster was healthy when the hook failed, and its step is not skippable'
    return step.skippable || failure.code === memberStopped
      ? undefined
      : 'the runbook does not allow this step to be skipped'
  }

  #approvalQuestion(failed: FailedStep, approval: Approval, isEarly = false): Waiting {
    const rollback = isEarly ? undefined : this.#whyNoRollback(failed)
    const withheld = {
      ...withheldWhileAsked(approval),
      ...(rollback !== undefined && { rollback }),
      ...(this.#mayHaveChanged || isEarly
        ? {}
        : { abort: 'nothing has changed yet; reject it to stop the run' }),
    }
    const kinds = [consentTo(approval), 'reject', 'rollback', 'abort'] as const
    const { program, outline, ports } = this.#run
    const upcoming =
      consentTo(approval) === 'approve'
        ? upcomingChanges(program.actions, outline.pending(), ports.idleActions)
        : []
    const shown =
      consentTo(approval) === 'approve' && !approval.overrides ? withHooksNamed(approval, program) : approval
    const question = this.#question(failed, kinds, withheld)
    const refusal = { ...failed.failure, code: 'rejected' satisfies RefusalCode }
    const rollsBack =
      isQuestion(failed.step) &&
      failed.context.rescuer === undefined &&
      onFailureOf({ ...failed, failure: refusal }, false) === 'rollback'
    return {
      ...question,
      ...(rollsBack && question.takesBack.length > 0 && { rejectionRollsBack: true }),
      approval: shown,
      ...(upcoming.length > 0 && { upcoming }),
    }
  }

  #question(failed: FailedStep, kinds: readonly DecisionKind[], withheld: Waiting['withheld']): Waiting {
    const all = withheld.rollback === undefined ? this.#undoEntries(failed) : []
    const reasons = all.map((entry) => whyLeftInPlace(this.#run, entry))
    const entries = all.filter((_, at) => reasons[at] === undefined)
    const left = all.flatMap(({ context }, at) => (reasons[at] === undefined ? [] : context.path))
    const undoes = namesToUndo(entries.slice(0, 100))
    const rollbackSteps = fewNames(rollbackChanges(this.#run.program.actions, entries))
    return {
      ...(undoes.length > 0 && { undoes, failedOn: namesOfStep(failed) }),
      ...(left.length > 0 && {
        leftInPlace: `It will not undo ${listed(
          this.#namesOf(left).map((name) => `"${name}"`),
          5,
        )}, because ${reasons.find(Boolean)}.`,
      }),
      ask: this.#run.memory.nextAsk(),
      failure: failed.failure,
      offers: kinds.filter((kind) => withheld[kind] === undefined),
      withheld,
      sinceMs: this.#run.ports.now(),
      rollingBack: false,
      takesBack: fewNames(this.#namesOf(entries.map(({ context }) => context.path))),
      ...(rollbackSteps.length > 0 && { rollbackSteps }),
    }
  }

  #whyNoRollback(failed: FailedStep): string | undefined {
    const { step, context } = failed
    const mayHavePassed = this.#run.memory.tried(context.path) === 'unknown'
    if (step.noReturn && isEffect(this.#run.program, step) && mayHavePassed)
      return `the step may have taken effect, and it cannot be rolled back: ${noReturnReason(step, context)}`
    const reasons = this.#undoEntries(failed).map((entry) => whyLeftInPlace(this.#run, entry))
    if (reasons.includes(undefined)) return undefined
    return reasons[0] ?? this.#runStack.barrier ?? nothingToUndo
  }

  /** True if no rollback is needed because neither this step nor an earlier one left anything to undo. */
  #isAsBefore(failed: FailedStep): boolean {
    const { context } = failed
    if (this.#undoEntries(failed).length > 0) return false
    if (this.#runStack.barrier !== undefined || this.#run.memory.tried(context.path) !== undefined)
      return false
    return context.calls.length === 0 || !this.#mayHaveChanged
  }

  #undoEntries({ step, context }: FailedStep): readonly UndoEntry[] {
    const isHalfDone = this.#run.memory.tried(context.path) !== undefined
    // In a branch, the stack already includes partially completed steps.
    const halfDone = isHalfDone && !this.#inBranch ? { step, context } : undefined
    return this.#runStack.newestFirst(this.#run.memory.order, halfDone)
  }

  #namesOf(paths: readonly string[]): readonly string[] {
    const { outline, memory } = this.#run
    return paths.map((path) => {
      const reason = memory.result(path)?.skippedBecause
      return `${outline.summary(path)}${reason ? ` (skipped: ${reason})` : ''}`
    })
  }

  /** Rolls back. Throws `EndOfRun` when the rollback completes, or returns the reason if it was withdrawn. */
  async #rollBack(failed: FailedStep, decision?: Decision): Promise<string> {
    const { memory } = this.#run
    const entries = this.#undoEntries(failed)
    memory.beginRollback(failed.failure, decision)
    this.#mark(failed, 'failed')
    try {
      await this.#backward.undoAll(entries, () => this.tally())
    } catch (error) {
      if (!(error instanceof RollbackWithdrawn)) throw error
      memory.withdrawRollback()
      return error.message
    }
    const barrier = this.#backward.leftBecause ?? this.#runStack.barrier
    throw new EndOfRun({
      kind: 'rolledBack',
      failure: failed.failure,
      ...defined({ decision, barrier }),
      tally: this.tally(),
    })
  }
}

/** Stands for the check of the members after the last step. A step's `id` cannot contain a dash. */
const lastCheck: Step = {
  kind: 'set',
  key: 'members-serving',
  set: {},
  at: { line: 1, column: 1 },
  onFailure: 'pause',
  skippable: false,
}

/** A rescue step without its own `onFailure` inherits it from the rescued step. */
function onFailureOf(
  { step, context, failure }: FailedStep,
  isApproved: boolean,
): Exclude<OnFailure, 'rollbackUntilApproved'> {
  const own = step.onFailure === 'pause' ? (context.rescuing?.onFailure ?? 'pause') : step.onFailure
  if (own !== 'rollbackUntilApproved') return own
  return isApproved && failure.code !== ('rejected' satisfies RefusalCode) ? 'pause' : 'rollback'
}

/** True if an unanswered or rejected step ends the run when nothing has changed yet, instead of asking again. */
const endsIfUnchanged = ({ kind }: Step): boolean => kind === 'approve' || kind === 'ask'

const noReturnReason = ({ noReturn }: Step, { scope }: StepContext): string =>
  noReturn ? renderText(noReturn, scope.values()) : ''

/** True if a retry would fail again. An `assert` or a call only reads earlier results, which do not change. */
const failsAgain = ({ kind }: Step): boolean => kind === 'assert' || kind === 'call'
const whyNoRetry = 'the same step would fail in the same way; correct the runbook, or start a new run'
const nothingToUndo = 'nothing was done that can be undone, so there is nothing to roll back'
