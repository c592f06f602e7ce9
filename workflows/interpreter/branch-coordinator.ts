import { CallRestarted, RescueNeeded, StepFailure } from './failure.ts'
import { isWithin, type StepAt } from './step-context.ts'
import type { Run } from './run.ts'
import type { UndoStack } from './undo-stack.ts'

/**
 * The combined state of the branches. `changes` lists the allowed transitions.
 *
 * - `working`: every branch is running its steps.
 * - `stopping`: a branch needs a decision, a rollback is in progress, or the run must continue as new. Each branch
 *   finishes its current step and then waits.
 * - `deciding`: one branch is asking for a decision or rolling back, and all others are waiting.
 * - `continuing`: all branches are waiting while the run continues as new.
 */
type Mode = 'working' | 'stopping' | 'deciding' | 'continuing'

const changes: Readonly<Record<Mode, readonly Mode[]>> = {
  working: ['stopping'],
  stopping: ['working', 'deciding', 'continuing'],
  deciding: ['working', 'stopping'],
  continuing: ['working'],
}

/** A step whose branches run concurrently. It can be nested in a branch of another group. */
export interface BranchGroup {
  readonly path: string
  readonly parent: BranchGroup | undefined
  /** The number of branches that have not finished. */
  running: number
  /** The error that caused the group to be abandoned, if any. Its branches then start no more steps. */
  abandoned: { readonly error: unknown } | undefined
}

export interface Branch {
  readonly group: BranchGroup
  readonly stack: UndoStack
}

interface WaitingBranch {
  readonly branch: Branch
  /** Path of the step that is waiting for a decision. */
  readonly question: string | undefined
  readonly resolve: () => void
  readonly reject: (error: unknown) => void
}

/**
 * Coordinates concurrent branches. Questions are asked one at a time, and only while no step is running. All branches
 * resume together once the last question is answered.
 */
export class BranchCoordinator {
  readonly #run: Run
  #mode: Mode = 'working'
  /** The number of branches that are not waiting. */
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

  /**
   * Runs all branches, up to `most` at a time. If an error ends the group, throws that error once every branch has
   * finished.
   */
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
    // The enclosing branch waits for this group, so it does not count as active.
    this.#active += group.running - (group.parent ? 1 : 0)
    const start = () => this.#run.ports.inTurn?.(async () => undefined).then(worker) ?? worker()
    await Promise.all(Array.from({ length: group.running }, start))
    if (group.abandoned) throw group.abandoned.error
  }

  /** Waits until the branch can start its next step. */
  async beforeStep(branch: Branch, at: StepAt): Promise<void> {
    const { ports, memory } = this.#run
    for (;;) {
      const abandoned = abandonedAround(branch.group)
      if (abandoned) throw forOtherBranch(abandoned.error)
      if (this.#mustWait()) {
        await this.#wait(branch, at)
        continue
      }
      // The branch does not count as active while it waits here for a paused run to resume.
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

  /** Waits for `until`, and then until the branch can go on. Meanwhile, other branches can ask their questions. */
  async idle(branch: Branch, at: StepAt, until: () => Promise<void>): Promise<void> {
    const waited = this.#run.ports.inTurn?.(until) ?? until()
    branch.stack.setHalfDone(this.#halfDone(at))
    this.#active--
    this.#proceed()
    await waited
    this.#active++
    branch.stack.setHalfDone(undefined)
    await this.beforeStep(branch, at)
  }

  /**
   * Runs `work` while all other branches wait, for example to ask for a decision. The branches resume once all
   * questions are answered. If `staysOpen` returns true for the result, the question stays open and the same step calls
   * this again.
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
   * Abandons the groups inside the step at `rescuer` because a step in `branch` failed. Returns the error to throw,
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

  /** True if branches must wait. Also switches to `stopping` during a rollback or if the run must continue as new. */
  #mustWait(): boolean {
    const { ports, memory } = this.#run
    if (this.#mode === 'working' && (memory.rollback !== undefined || ports.mustContinueAsNew?.() === true))
      this.#change('stopping')
    return this.#mode !== 'working'
  }

  /** Waits until this step's question is next in line. */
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

  /** Abandons the groups inside a called runbook that is restarting. */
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

  /**
   * Accounts for a finished worker. When an inner group's last branch finishes, the enclosing branch becomes active
   * again.
   */
  #workerEnded(group: BranchGroup): void {
    group.running--
    if (group.running === 0 && group.parent) return
    this.#active--
    this.#proceed()
  }

  #wait(branch: Branch, at: StepAt, question?: string): Promise<void> {
    branch.stack.setHalfDone(this.#halfDone(at))
    const released = () =>
      new Promise<void>((resolve, reject) => {
        this.#waiting.add({ branch, question, resolve, reject })
        this.#active--
        this.#proceed()
      })
    return this.#run.ports.inTurn?.(released) ?? released()
  }

  #release(waiting: WaitingBranch, thrown?: { readonly error: unknown }): void {
    this.#waiting.delete(waiting)
    this.#active++
    waiting.branch.stack.setHalfDone(undefined)
    if (thrown) waiting.reject(thrown.error)
    else waiting.resolve()
  }

  /** Returns the step if it was attempted without success. Such a step may have taken full or partial effect. */
  #halfDone(at: StepAt): StepAt | undefined {
    const { memory } = this.#run
    const { path } = at.context
    return memory.tried(path) !== undefined && memory.result(path) === undefined ? at : undefined
  }

  /** Once all branches are waiting, opens the next question or continues the run as new. */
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

  /** Continues the run as new. `ports.boundary` throws to end this execution; if it returns, the branches resume. */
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

/** Returns the group and its enclosing groups, innermost first. */
const groupsAround = (group: BranchGroup): readonly BranchGroup[] =>
  group.parent ? [group, ...groupsAround(group.parent)] : [group]

const outermost = (group: BranchGroup): BranchGroup => (group.parent ? outermost(group.parent) : group)

const abandonedAround = (group: BranchGroup): BranchGroup['abandoned'] =>
  groupsAround(group).find(({ abandoned }) => abandoned)?.abandoned

/** Returns the error to throw in branches that did not fail themselves. */
const forOtherBranch = <Thrown>(error: Thrown): Thrown | RescueNeeded =>
  error instanceof RescueNeeded ? new RescueNeeded(error.path, true) : error
