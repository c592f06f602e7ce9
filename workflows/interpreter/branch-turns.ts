import { isSameMember, type WatchedMember } from '../../dsl/inventory/watched-members.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import type { Step } from '../../dsl/program/program.ts'
import { isWithin, keyOfPath } from './step-context.ts'

/** A running branch. The branches of a `parallel` step share their path. */
interface RunningBranch {
  readonly path: string
  readonly steps: readonly Step[]
}

/**
 * Makes parallel branches change the members of a cluster one at a time. A branch that has changed a member holds it
 * until the branch ends, so that it can stop the member and start it again.
 */
export class BranchTurns {
  readonly #running = new Set<RunningBranch>()
  /** The members of the changes in progress, by step path. */
  readonly #changing = new Map<string, readonly WatchedMember[]>()
  /** The steps that are waiting for their turn, by path. */
  readonly #waiting = new Map<string, () => void>()

  /** Runs a branch. `start` returns undefined for one that has finished in an earlier execution. */
  during(branch: RunningBranch, start: () => Promise<void> | undefined): Promise<void> | undefined {
    const running = start()
    if (running) this.#running.add(branch)
    return running?.finally(() => {
      this.#running.delete(branch)
      this.#wake()
    })
  }

  changeBegan(path: string, members: readonly WatchedMember[]): void {
    this.#changing.set(path, members)
  }

  changeEnded(path: string): void {
    this.#changing.delete(path)
    this.#wake()
  }

  /** True if a branch other than that of `path` holds the member. A waiting branch holds none, to prevent deadlocks. */
  isHeld(member: WatchedMember, path: string): boolean {
    if ([...this.#changing.values()].flat().some((one) => isSameMember(one, member))) return true
    const stalled = [path, ...this.#waiting.keys()]
    return [...this.#running].some(
      (branch) => contains(branch, member.step) && !stalled.some((other) => contains(branch, other)),
    )
  }

  /** Resolves when a change or a branch ends. */
  untilChange(path: string): Promise<void> {
    return new Promise((resolve) => this.#waiting.set(path, resolve))
  }

  #wake(): void {
    for (const resolve of this.#waiting.values()) resolve()
    this.#waiting.clear()
  }
}

const contains = (branch: RunningBranch, path: string): boolean =>
  isWithin(path, branch.path) && everyStep(branch.steps).some(({ key }) => key === keyOfPath(path))
