import type { Step } from '../../dsl/program/program.ts'
import { CallRestarted, RescueNeeded, StepFailure } from './failure.ts'
import { isWithin, type StepContext } from './step-context.ts'
import type { Run } from './run.ts'
import type { UndoStack } from './undo-stack.ts'

/**
 * The state of the branches. `changes` lists the transitions.
 *
 * - `working`: every branch runs its steps.
 * - `stopping`: a branch needs a decision, a rollback goes on, or the run has to continue as new. Each branch ends the
 *   step it is in, and then waits.
 * - `deciding`: all branches wait except one, which asks people or rolls back.
 * - `continuing`: all branches wait while the run continues as new.
 */
type Mode = 'working' | 'stopping' | 'deciding' | 'continuing'

const changes: Readonly<Record<Mode, readonly Mode[]>> = {
  working: ['stopping'],
  stopping: ['working', 'deciding', 'continuing'],
  deciding: ['working', 'stopping'],
  continuing: ['working'],
}

/** A step whose branches run at the same time. It may itself be in a branch of another group. */
export interface BranchGroup {
  readonly path: string
  readonly parent: BranchGroup | undefined
  /** The number of its branches that have not ended. */
  running: number
  /** Set when the group is abandoned: the error that ended it. Its branches begin no further step. */
  abandoned: { readonly error: unknown } | undefined
}

export interface Branch {
  readonly group: BranchGroup
  readonly stack: UndoStack
}

interface StepAt {
  readonly step: Step
  readonly context: StepContext
}

interface WaitingBranch {
  readonly branch: Branch
  /** Path of the step that waits for its decision. */
  readonly question: string | undefined
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/**
 * Coordinates branches that run at the same time. People are asked one question at a time, and only while no step
 * runs. The branches go on together after the last question is answered.
 */
export class BranchCoordinator {
  readonly #run: Run
  #mode: Mode = 'working'
  /** The number of branches that do not wait. */
  #active = 0
  readonly #waiting = new Set<WaitingBranch>()
  /** Steps that need a decision, by path, in the order in which they failed or asked. */
  readonly #questions = new Map<string, 'queued' | 'open' | 'answered'>()

  constructor(run: Run) {
    this.#run = run
  }

  group(path: string, parent: BranchGroup | undefined): BranchGroup {
    const rescuer = this.#run.memory.rescuerLeaving(path)
    const abandoned = rescuer === undefined ? undefined : { error: new RescueNeeded(rescuer) }
    return { path, parent, running: 0, abandoned }
  }

  /** Runs all branches, at most `most` at a time. Throws the error that ended the group, once all of them ended. */
  async runAll(
    group: BranchGroup,
    { count, most }: { readonly count: number; readonly most: number },
    runBranch: (index: number, abandoned: boolean) => Promise<void> | undefined,
  ): Promise<void> {
    let next = 0
    const worker = async (): Promise<void> => {
      while (next < count) {
        try {
          const running = runBranch(next++, group.abandoned !== undefined)
          if (running) await running
        } catch (error) {
          this.#abandon(group, error)
        }
      }
      this.#workerEnded(group)
    }
    group.running = Math.min(most, count)
    if (group.running === 0) return
    // The branch around this group waits for it, so it is not active meanwhile.
    this.#active += group.running - (group.parent ? 1 : 0)
    const start = () => this.#run.ports.inTurn?.(async () => undefined).then(worker) ?? worker()
    await Promise.all(Array.from({ length: group.running }, start))
    if (group.abandoned) throw group.abandoned.error
  }

  /** Waits until the next step of a branch may begin. */
  async beforeStep(branch: Branch, at: StepAt): Promise<void> {
    const { ports, memory } = this.#run
    for (;;) {
      const abandoned = abandonedAround(branch.group)
      if (abandoned) throw forOtherBranch(abandoned.error)
      if (this.#mustWait()) {
        await this.#wait(branch, at)
        continue
      }
      // The branch is not active while it waits here for the end of a pause.
      this.#active--
      this.#proceed()
      try {
        await ports.boundary(memory.state, 'step', true)
      } finally {
        this.#active++
      }
      if (!abandonedAround(branch.group) && !this.#mustWait()) return
    }
  }

  /**
   * Does work that needs all other branches to wait, such as asking people. The branches go on when all questions are
   * answered. Where `staysOpen` holds for the result, the question stays open and the same step comes here again.
   */
  async decide<Value>(
    branch: Branch,
    at: StepAt,
    work: () => Promise<Value>,
    staysOpen: (value: Value) => boolean = () => false,
  ): Promise<Value> {
    const { path } = at.context
    if (this.#questions.get(path) !== 'open') await this.#queue(branch, at)
    branch.stack.setHalfDone(this.#halfDone(at))
    let value: Value
    try {
      value = await work()
    } catch (error) {
      if (error instanceof CallRestarted) this.#abandonIn(error, branch)
      else if (!(error instanceof StepFailure)) {
        this.#questions.delete(path)
        this.#abandon(outermost(branch.group), error)
        throw error
      }
      await this.#answered(branch, at)
      throw error
    }
    if (!staysOpen(value)) await this.#answered(branch, at)
    return value
  }

  /**
   * Abandons the groups inside the step at `rescuer`, because a step in `branch` failed. Returns the error to throw,
   * and whether this is the first failure that `rescuer` has to handle.
   */
  leaveFor(branch: Branch, rescuer: string): { readonly error: RescueNeeded; readonly first: boolean } {
    const error = new RescueNeeded(rescuer)
    const inside = groupsAround(branch.group).findLast(
      ({ path }) => rescuer === path || !isWithin(rescuer, path),
    )
    if (inside === undefined) return { error, first: true }
    const before = abandonedAround(branch.group)?.error
    if (before instanceof RescueNeeded && before.path === rescuer) return { error, first: false }
    this.#abandon(inside, error)
    return { error, first: true }
  }

  #change(mode: Mode): void {
    if (mode === this.#mode) return
    if (!changes[this.#mode].includes(mode))
      throw new Error(`Branches cannot change from "${this.#mode}" to "${mode}".`)
    this.#mode = mode
  }

  /** Stops all branches if a rollback goes on or the run has to continue as new. */
  #mustWait(): boolean {
    const { ports, memory } = this.#run
    if (this.#mode === 'working' && (memory.rollback !== undefined || ports.mustContinueAsNew?.() === true))
      this.#change('stopping')
    return this.#mode !== 'working'
  }

  /** Waits until the question of a step is the one to decide. */
  async #queue(branch: Branch, at: StepAt): Promise<void> {
    const { path } = at.context
    this.#questions.set(path, 'queued')
    if (this.#mode === 'working') this.#change('stopping')
    try {
      await this.#wait(branch, at, path)
    } catch (error) {
      this.#questions.delete(path)
      this.#resumeIfAllAnswered()
      throw error
    }
  }

  async #answered(branch: Branch, at: StepAt): Promise<void> {
    this.#questions.set(at.context.path, 'answered')
    if (this.#resumeIfAllAnswered()) return branch.stack.setHalfDone(undefined)
    this.#change('stopping')
    await this.#wait(branch, at)
  }

  #resumeIfAllAnswered(): boolean {
    if ([...this.#questions.values()].some((question) => question !== 'answered')) return false
    this.#questions.clear()
    this.#resume()
    return true
  }

  #resume(): void {
    this.#change('working')
    for (const waiting of [...this.#waiting]) this.#release(waiting)
  }

  /** Abandons the groups in a called runbook that starts again. */
  #abandonIn(error: CallRestarted, { group }: Branch): void {
    const inside = groupsAround(group).findLast(({ path }) => isWithin(path, error.path))
    if (inside) this.#abandon(inside, error)
  }

  #abandon(group: BranchGroup, error: unknown): void {
    group.abandoned ??= { error }
    for (const waiting of [...this.#waiting]) {
      if (groupsAround(waiting.branch.group).includes(group))
        this.#release(waiting, { error: forOtherBranch(group.abandoned.error) })
    }
  }

  /** After the last branch of an inner group, the branch around the group is active again. */
  #workerEnded(group: BranchGroup): void {
    group.running--
    if (group.running === 0 && group.parent) return
    this.#active--
    this.#proceed()
  }

  #wait(branch: Branch, at: StepAt, question?: string): Promise<void> {
    branch.stack.setHalfDone(this.#halfDone(at))
    return this.#inTurn(
      () =>
        new Promise((resolve, reject) => {
          this.#waiting.add({ branch, question, resolve, reject })
          this.#active--
          this.#proceed()
        }),
    )
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    return this.#run.ports.inTurn?.(work) ?? work()
  }

  #release(waiting: WaitingBranch, thrown?: { readonly error: unknown }): void {
    this.#waiting.delete(waiting)
    this.#active++
    waiting.branch.stack.setHalfDone(undefined)
    if (thrown) waiting.reject(thrown.error)
    else waiting.resolve()
  }

  /** Returns the step if it was tried and did not succeed: its effect may be there, whole or in part. */
  #halfDone(at: StepAt): StepAt | undefined {
    const { memory } = this.#run
    const { path } = at.context
    return memory.tried(path) !== undefined && memory.result(path) === undefined ? at : undefined
  }

  /** Opens the next question or continues the run as new, if all branches wait. */
  #proceed(): void {
    if (this.#active > 0 || this.#mode !== 'stopping') return
    const path = [...this.#questions].find(([, question]) => question === 'queued')?.[0]
    if (path === undefined) return void this.#continueAsNew()
    const next = [...this.#waiting].find(({ question }) => question === path)
    if (!next) return
    this.#questions.set(path, 'open')
    this.#change('deciding')
    this.#release(next)
  }

  /** The port throws to end this execution. It returns if the run has to go on in this one. */
  async #continueAsNew(): Promise<void> {
    const { ports, memory } = this.#run
    if (this.#waiting.size === 0 || this.#questions.size > 0 || ports.mustContinueAsNew?.() !== true) return
    this.#change('continuing')
    try {
      await ports.boundary(memory.state, 'step')
      this.#resume()
    } catch (error) {
      this.#change('working')
      for (const { branch } of [...this.#waiting]) this.#abandon(outermost(branch.group), error)
    }
  }
}

/** The group and those around it, the innermost first. */
const groupsAround = (group: BranchGroup): readonly BranchGroup[] =>
  group.parent ? [group, ...groupsAround(group.parent)] : [group]

const outermost = (group: BranchGroup): BranchGroup => (group.parent ? outermost(group.parent) : group)

const abandonedAround = (group: BranchGroup): BranchGroup['abandoned'] =>
  groupsAround(group).find(({ abandoned }) => abandoned)?.abandoned

/** The error for the branches that did not fail themselves. */
const forOtherBranch = <Thrown>(error: Thrown): Thrown | RescueNeeded =>
  error instanceof RescueNeeded ? new RescueNeeded(error.path, true) : error
