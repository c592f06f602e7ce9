import type { Step } from '../../dsl/program/program.ts'
import { isWithin, type StepAt, type StepContext } from './step-context.ts'

/** The undo steps of one step, with the context they run in. */
export interface UndoEntry extends StepAt {
  readonly steps: readonly Step[]
}

interface OpenGroup extends StepAt {
  /** The number of effects in the run when the group started. */
  readonly effects: number
}

/** A step that was attempted without success. It may have taken full or partial effect. */
type HalfDone = StepAt

/** Returns the position of a step's result among all results, or undefined if it has no result. */
type Order = (path: string) => number | undefined

/** The steps that had an effect, and the undo steps that a rollback runs for them. */
export class UndoStack {
  /** Oldest first. */
  #entries: UndoEntry[] = []
  /** Groups that have started but not finished, outermost first. */
  #open: OpenGroup[] = []
  #effects: string[] = []
  /** Effects of `always` steps. A rollback does not undo them. */
  #alwaysEffects: string[] = []
  /** Why the steps before the oldest entry cannot be undone. */
  barrier: string | undefined
  /** Paths of the points of no return that the run has passed. */
  #passed: string[] = []
  /** One stack for each running branch, in runbook order. */
  #branches: readonly UndoStack[] = []
  #halfDone: HalfDone | undefined

  /** Paths of the steps that had an effect, or may have had one. */
  get effects(): readonly string[] {
    return [...this.#effects, ...this.#branches.flatMap(({ effects }) => effects), ...this.#alwaysEffects]
  }

  /** Creates a stack for each branch that is starting. */
  fork(count: number): readonly UndoStack[] {
    this.#branches = Array.from({ length: count }, () => new UndoStack())
    return this.#branches
  }

  /** Merges in the entries of the branches, in the order in which their steps finished. */
  join(order: Order): void {
    const effects = this.#branches.map((branch) => branch.#effects)
    // Do not spread: a long loop can exceed the maximum number of function arguments.
    for (const entry of this.#branchEntries(order)) this.#entries.push(entry)
    for (const path of merged(effects, order)) this.#effects.push(path)
    this.#alwaysEffects.push(...this.#branches.flatMap((branch) => branch.#alwaysEffects))
    this.#passed.push(...this.#branches.flatMap((branch) => branch.#passed))
    this.#branches = []
  }

  /** Sets the partially completed step of a waiting branch. */
  setHalfDone(step: HalfDone | undefined): void {
    this.#halfDone = step
  }

  /** True if neither the step at `path` nor its nested steps had an effect or passed a point of no return. */
  unchanged(path: string): boolean {
    const passed = [...this.#passed, ...this.#branches.flatMap((branch) => branch.#passed)]
    return ![...this.effects, ...passed].some((done) => isWithin(done, path))
  }

  /** Discards the open groups inside a step that is restarting. */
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
    this.barrier = reason
    this.#open = this.#open.map((group) => ({ ...group, effects: this.#effects.length }))
  }

  /** Returns all entries in rollback order. A partially completed step and its enclosing open groups come first. */
  newestFirst(order: Order, halfDone?: HalfDone): readonly UndoEntry[] {
    const inside = [...this.#entries, ...this.#branchEntries(order), ...(halfDone ? undoEntry(halfDone) : [])]
    return [...this.#openEntries(halfDone ? 1 : 0), ...inside.toReversed()]
  }

  /** Returns the entries of open groups that had an effect: outermost first, then branch by branch. */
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

  /** Returns the entries of the branches, oldest first. */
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
 * Merges the items of all branches in the order of their steps' results. A step without a result (rescued or partially
 * completed) takes the position of the next item in its branch. This keeps the order stable when a run continues as
 * new.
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

/** Copies the scope so that undo steps see the values from when their step finished. */
function undoEntry({ step, context }: HalfDone): readonly UndoEntry[] {
  if (!step.undo) return []
  return [{ step, steps: step.undo, context: { ...context, scope: context.scope.copy() } }]
}
