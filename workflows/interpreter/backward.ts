import { outdatedStep } from '../../dsl/program/outdated.ts'
import type { Step } from '../../dsl/program/program.ts'
import type { Tally } from '../contract/run-api.ts'
import { changedByRemedy, whyLeftInPlace } from './after-remedy.ts'
import { notAnswered, rejected, withheldWhileAsked } from './approval.ts'
import { StepFailure } from './failure.ts'
import { contextOf, partContext, type StepAt, type StepContext } from './step-context.ts'
import type { Approval, Decision, DecisionKind, Failure, StepResult, Waiting } from '../contract/ports.ts'
import { askForDecision, type Direction, isEffect, passOver, type Run, skippedBy } from './run.ts'
import { EndOfRun } from './run-end.ts'
import type { UndoEntry } from './undo-stack.ts'
import { Walker } from './walker.ts'

/** The rollback failed before changing anything. The run asks again how to handle the original failure. */
export class RollbackWithdrawn extends Error {
  override readonly name = 'RollbackWithdrawn'
}

/** Runs undo steps, starting with the most recent step. Each step's undo steps run in the order they are written. */
export class Backward implements Direction {
  readonly undo = true
  readonly phase = 'rollingBack'
  readonly ignoresCancel = false
  readonly #run: Run
  #tally: () => Tally = () => ({ done: [], unsure: [], undone: [] })
  /** True if this rollback has changed, or may have changed, anything. */
  #changed = false
  /** True if an undo step of the current entry was skipped or failed. */
  #incompleteEntry = false
  /** Paths of the steps that were undone. */
  readonly undone = new Set<string>()
  /** Paths of the steps that were partially undone. */
  readonly incomplete = new Set<string>()
  /** Why steps were left in place after a remedy. */
  leftBecause: string | undefined

  constructor(run: Run) {
    this.#run = run
  }

  /** Throws `RollbackWithdrawn` if an undo step that cannot be skipped fails before anything was changed. */
  async undoAll(entries: readonly UndoEntry[], tally: () => Tally): Promise<void> {
    this.#tally = tally
    this.#changed = false
    const removals: (() => void)[] = []
    try {
      for (const entry of entries) {
        const around = { ...partContext('undo', entry.context), scope: entry.context.scope.copy() }
        this.#incompleteEntry = false
        if (this.#leavesInPlace(entry, around)) continue
        removals.push(this.#run.outline.addSteps(entry.context.path, entry.steps, around))
        const walker = new Walker(this.#run, this)
        if (!walker.recall(entry.steps, around)) await walker.walk(entry.steps, around)
        this.#noteUndone(entry)
      }
    } catch (error) {
      if (error instanceof RollbackWithdrawn) this.#withdraw(removals)
      throw error
    }
  }

  /** Decides at each entry's turn, because a remedy can run while the rollback waits. */
  #leavesInPlace(entry: UndoEntry, around: StepContext): boolean {
    const { memory, outline } = this.#run
    const hasBegun = entry.steps.some((step) => memory.result(contextOf(step, around).path, true))
    const why = hasBegun ? undefined : whyLeftInPlace(this.#run, entry)
    if (why === undefined) return false
    this.leftBecause = why
    outline.mark(entry.context.path, { note: `not undone: ${why}` })
    return true
  }

  beforeStep(): Promise<void> {
    return this.#run.ports.boundary(this.#run.memory.state, 'step')
  }

  ended(step: Step, context: StepContext, status: StepResult['status']): void {
    if (isEffect(this.#run.program, step) && (status === 'done' || this.#wasTried(context)))
      this.#changed = true
    if (status === 'skipped' || status === 'failed') this.#incompleteEntry = true
  }

  async handleFailure(step: Step, context: StepContext, failure: Failure): Promise<'retry' | 'continue'> {
    const at = { step, context }
    if (failure.code === changedByRemedy) {
      this.leftBecause = failure.message
      return passOver(this.#run, this, at, 'skipped', `not undone: ${failure.message}`)
    }
    const isOutdated = failure.code === outdatedStep
    if (step.onFailure === 'continue' && !isOutdated)
      return passOver(this.#run, this, at, 'failed', failure.message)
    const isUntouched = !this.#changed && !this.#wasTried(context)
    // A skippable step may be on a dead host. Withdrawing would then make the rollback impossible. For an outdated
    // step, it would offer the same rollback again.
    if (isUntouched && !isOutdated && (!step.skippable || this.#run.ports.withdrewAtSkippable?.()))
      throw new RollbackWithdrawn(withdrawal(failure))
    const offers: readonly DecisionKind[] = step.skippable ? ['retry', 'skip', 'abort'] : ['retry', 'abort']
    const skip = step.skippable ? {} : { skip: 'the runbook does not allow this step to be skipped' }
    this.#run.outline.mark(context.path, { status: 'waiting', note: failure.message })
    const decision = await askForDecision(this.#run, () => this.#question(failure, offers, skip), this.phase)
    if (decision.kind === 'skip') return passOver(this.#run, this, at, 'skipped', skippedBy(decision))
    if (decision.kind === 'abort') throw this.#aborted(failure, decision)
    return 'retry'
  }

  /** Undo steps can be `manual`. The compiler rejects undo steps that ask for approval. */
  async ask({ context }: StepAt, summary: string, approval: Approval): Promise<Decision> {
    if (!approval.manual) throw new StepFailure('failed', 'an undo step cannot ask for approval')
    const failure: Failure = { ...notAnswered(approval), step: context.path, summary }
    this.#run.outline.mark(context.path, { status: 'asking', note: '' })
    const build = () => ({
      ...this.#question(failure, ['confirm', 'reject', 'abort'], withheldWhileAsked(approval)),
      approval,
    })
    const decision = await askForDecision(this.#run, build, this.phase)
    if (decision.kind === 'confirm') return decision
    if (decision.kind === 'abort') throw this.#aborted(failure, decision)
    throw rejected(approval, decision)
  }

  /** The next rollback starts over, also with the entries that this one skipped. */
  #withdraw(removals: readonly (() => void)[]): void {
    for (const remove of removals.toReversed()) remove()
    this.undone.clear()
    this.incomplete.clear()
  }

  #noteUndone({ context }: UndoEntry): void {
    if (this.#incompleteEntry) this.incomplete.add(context.path)
    else this.undone.add(context.path)
    this.#run.outline.mark(context.path, { status: this.#incompleteEntry ? 'failed' : 'undone' })
    this.#run.report(this.phase)
  }

  #wasTried({ path }: StepContext): boolean {
    return this.#run.memory.tried(path) !== undefined
  }

  #aborted(failure: Failure, decision: Decision): EndOfRun {
    return new EndOfRun({ kind: 'aborted', failure, decision, tally: this.#tally() })
  }

  #question(failure: Failure, offers: readonly DecisionKind[], withheld: Waiting['withheld']): Waiting {
    return {
      ask: this.#run.memory.nextAsk(),
      failure,
      offers,
      withheld: { ...withheld, rollback: 'the run is already rolling back' },
      sinceMs: this.#run.ports.now(),
      rollingBack: true,
      takesBack: [],
    }
  }
}

const withdrawal = ({ summary, message }: Failure): string =>
  `The rollback stopped before changing anything because "${summary}" failed: ${message}`
