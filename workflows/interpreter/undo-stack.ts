import type { Step } from '../../dsl/program/program.ts'
import { isWithin, type StepContext } from './step-context.ts'

/** The undo steps of one step, with the context they run in. */
export interface UndoEntry {
  readonly context: StepContext
  readonly steps: readonly Step[]
}

interface OpenGroup {
  readonly step: Step
  readonly context: StepContext
  /** The number of effects in the run when the group began. */
  readonly effects: number
}

/** A step that was tried and did not succeed. Its effect may be there, whole or in part. */
type HalfDone = { readonly step: Step; readonly context: StepContext }

/** Returns the position of a step's result among all results; nothing if the step has no result. */
type Order = (path: string) => number | undefined

/** The steps that had an effect, and the undo steps that a rollback runs for them. */
export class UndoStack {
  /** Oldest first. */
  #entries: UndoEntry[] = []
  /** Groups that have begun and not ended, the outermost first. */
  #open: OpenGroup[] = []
  #effects: string[] = []
  /** Effects of `always` steps. A rollback does not undo them. */
  #alwaysEffects: string[] = []
  #barrier: string | undefined
  /** Paths of the points of no return that the run has passed. */
  #passed: string[] = []
  /** One stack for each branch that runs now, in the order of the runbook. */
  #branches: readonly UndoStack[] = []
  #halfDone: HalfDone | undefined

  /** Why the steps before the oldest entry cannot be undone. */
  get barrier(): string | undefined {
    return this.#barrier
  }

  /** Paths of the steps that had an effect, or may have had one. */
  get effects(): readonly string[] {
    return [...this.#effects, ...this.#branches.flatMap(({ effects }) => effects), ...this.#alwaysEffects]
  }

  /** Creates a stack for each of the branches that begin now. */
  fork(count: number): readonly UndoStack[] {
    this.#branches = Array.from({ length: count }, () => new UndoStack())
    return this.#branches
  }

  /** Takes over the entries of the branches, in the order in which their steps ended. */
  join(order: Order): void {
    const effects = this.#branches.map((branch) => branch.#effects)
    // A long loop has more of them than a call can have arguments.
    for (const entry of this.#branchEntries(order)) this.#entries.push(entry)
    for (const path of merged(effects, order)) this.#effects.push(path)
    this.#alwaysEffects.push(...this.#branches.flatMap((branch) => branch.#alwaysEffects))
    this.#passed.push(...this.#branches.flatMap((branch) => branch.#passed))
    this.#branches = []
  }

  /** Sets the step that is half done while its branch waits. */
  setHalfDone(step: HalfDone | undefined): void {
    this.#halfDone = step
  }

  /** True if the step at a path and all steps in it had no effect and passed no point of no return. */
  unchanged(path: string): boolean {
    const passed = [...this.#passed, ...this.#branches.flatMap((branch) => branch.#passed)]
    return ![...this.effects, ...passed].some((done) => isWithin(done, path))
  }

  /** Forgets the open groups in a step that starts again. */
  restarted(path: string): void {
    this.#open = this.#open.filter(({ context }) => !isWithin(context.path, path))
    for (const branch of this.#branches) branch.restarted(path)
  }

  groupBegan(step: Step, context: StepContext): void {
    this.#open.push({ step, context, effects: this.#effects.length })
  }

  groupEnded(context: StepContext): void {
    const last = this.#open.at(-1)
    if (last?.context.path !== context.path) return
    this.#open.pop()
    if (this.#effects.length > last.effects) this.#entries.push(...undoEntry({ step: last.step, context }))
  }

  /** Records a step that had an effect, or may have had one. */
  performed(step: Step, context: StepContext): void {
    this.#effects.push(context.path)
    this.#entries.push(...undoEntry({ step, context }))
  }

  performedAlways(path: string): void {
    this.#alwaysEffects.push(path)
  }

  passedNoReturn(reason: string, path: string): void {
    this.#passed.push(path)
    this.#entries = []
    this.#barrier = reason
    this.#open = this.#open.map((group) => ({ ...group, effects: this.#effects.length }))
  }

  /** All entries in the order of a rollback. A half-done step and the open groups around it come first. */
  newestFirst(order: Order, halfDone?: HalfDone): readonly UndoEntry[] {
    const inside = [...this.#entries, ...this.#branchEntries(order), ...(halfDone ? undoEntry(halfDone) : [])]
    return [...this.#openEntries(halfDone ? 1 : 0), ...inside.toReversed()]
  }

  /** Entries of the open groups that had an effect: the outermost first, then branch by branch. */
  #openEntries(halfDone: number): readonly UndoEntry[] {
    const effects = this.#count + halfDone
    return [
      ...this.#open.filter((group) => effects > group.effects).flatMap(undoEntry),
      ...this.#branches.flatMap((branch) => branch.#openEntries(0)),
    ]
  }

  get #count(): number {
    const own = this.#effects.length + (this.#halfDone ? 1 : 0)
    return this.#branches.reduce((sum, branch) => sum + branch.#count, own)
  }

  /** Entries of the branches, oldest first. */
  #branchEntries(order: Order): readonly UndoEntry[] {
    return merged(
      this.#branches.map((branch) => [
        ...branch.#entries,
        ...branch.#branchEntries(order),
        ...(branch.#halfDone ? undoEntry(branch.#halfDone) : []),
      ]),
      ({ context }) => order(context.path),
    )
  }
}

/**
 * Merges the items of all branches in the order of their steps' results. A step without a result (it was rescued, or
 * is half done) takes the position of the next item in its branch. So the order stays the same when a run continues
 * as new.
 */
function merged<Item>(
  branches: readonly (readonly Item[])[],
  orderOf: (item: Item) => number | undefined,
): Item[] {
  const keyed = branches.flatMap((items) => {
    let next = Infinity
    return items
      .toReversed()
      .map((item) => ({ item, order: (next = orderOf(item) ?? next) }))
      .toReversed()
  })
  return keyed.toSorted((a, b) => (a.order === b.order ? 0 : a.order - b.order)).map(({ item }) => item)
}

/** The context is copied, so that undo steps read what was known when their step ended. */
function undoEntry({ step, context }: HalfDone): readonly UndoEntry[] {
  if (!step.undo) return []
  return [{ steps: step.undo, context: { ...context, scope: context.scope.copy() } }]
}
