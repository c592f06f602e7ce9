import { covers, type Harm } from '../../dsl/program/harm.ts'
import { defined } from '../../dsl/util/json.ts'
import { isWithin } from './step-context.ts'
import type {
  Decision,
  Failure,
  OverrideUsed,
  FinishedRemedy,
  RollbackState,
  RunState,
  StepResult,
} from '../contract/ports.ts'

/** The worst failure of a step that did not succeed. */
type Tried = 'failed' | 'unknown'

export const nothingYet: RunState = { results: {}, tried: {} }

/** Applies a function to the results of the steps and to those of the undo steps. */
export function mapResults(state: RunState, to: (all: RunState['results']) => RunState['results']): RunState {
  const { results, rollback } = state
  return {
    ...state,
    results: to(results),
    ...(rollback && { rollback: { ...rollback, undone: to(rollback.undone) } }),
  }
}

/** The state of an active run. `state()` returns a full copy, from which a new execution can resume. */
export class Memory {
  readonly #results: Map<string, StepResult>
  readonly #tried: Map<string, Tried>
  readonly #undone: Map<string, StepResult>
  readonly #failures: Map<string, Failure>
  /** The keys of `#failures`, indexed by the path of the failed step and of each enclosing step. */
  readonly #failuresIn = new Map<string, string[]>()
  /** The position of each result in the order of completion. */
  readonly #positions = new Map<string, number>()
  readonly #before = new WeakMap<object, ReadonlySet<string>>()
  /** Paths of the steps that have started and have an `always`. */
  readonly begun: Set<string>
  rollback: Omit<RollbackState, 'undone'> | undefined
  #asks: number
  /** The overrides that were used so far, oldest first. */
  overrides: readonly OverrideUsed[]
  /** The approved impacts, excluding any that a later approval includes. */
  approved: readonly Harm[]
  /** The codes of the consequences that approvers have accepted. */
  accepted: readonly string[]
  preflight: RunState['preflight']
  watch: RunState['watch']
  hooks: RunState['hooks']
  windows: RunState['windows']
  readonly jobs: RunState['jobs']

  constructor(state: RunState) {
    this.#results = new Map(Object.entries(state.results))
    this.#tried = new Map(Object.entries(state.tried))
    this.#undone = new Map(Object.entries(state.rollback?.undone ?? {}))
    this.rollback = state.rollback
    this.#failures = new Map(Object.entries(state.failures ?? {}))
    this.begun = new Set(state.begun ?? [])
    this.#asks = state.asks ?? 0
    this.overrides = state.overrides ?? []
    this.approved = state.approved ?? []
    this.accepted = state.accepted ?? []
    this.preflight = state.preflight
    this.watch = state.watch
    this.hooks = state.hooks
    this.windows = state.windows
    this.jobs = state.jobs
    this.#index()
  }

  /** Copies the entire state. Ports receive this function and call it only when they need the state. */
  readonly state = (): RunState => {
    const forward = {
      results: Object.fromEntries(this.#results),
      tried: Object.fromEntries(this.#tried),
      ...(this.#failures.size === 0 ? {} : { failures: Object.fromEntries(this.#failures) }),
      ...(this.begun.size === 0 ? {} : { begun: [...this.begun] }),
      ...(this.#asks === 0 ? {} : { asks: this.#asks }),
      ...(this.overrides.length === 0 ? {} : { overrides: this.overrides }),
      ...(this.approved.length === 0 ? {} : { approved: this.approved }),
      ...(this.accepted.length === 0 ? {} : { accepted: this.accepted }),
      ...(this.preflight !== undefined && { preflight: this.preflight }),
      ...defined({ watch: this.watch, jobs: this.jobs, hooks: this.hooks, windows: this.windows }),
    }
    if (!this.rollback) return forward
    return { ...forward, rollback: { ...this.rollback, undone: Object.fromEntries(this.#undone) } }
  }

  /** Returns the result of a step. Undo steps are kept separately, because a rollback can be withdrawn. */
  result(path: string, undo = false): StepResult | undefined {
    return (undo ? this.#undone : this.#results).get(path)
  }

  /** The steps whose actions left work undone, each with the reason. */
  get skipped(): readonly (readonly [path: string, reason: string])[] {
    return [...this.#results].flatMap(([path, { skippedBecause }]) =>
      skippedBecause ? [[path, skippedBecause] as const] : [],
    )
  }

  keep(path: string, result: StepResult, undo: boolean): void {
    const results = undo ? this.#undone : this.#results
    if (!undo && !results.has(path)) this.#positions.set(path, results.size)
    results.set(path, result)
    if (result.status === 'done') this.#tried.delete(path)
  }

  /** Removes the results of a step and its nested steps so that they run again. */
  forget(path: string): void {
    for (const known of this.#results.keys()) if (isWithin(known, path)) this.#results.delete(known)
    for (const known of this.#failures.keys()) if (isWithin(known, path)) this.#failures.delete(known)
    for (const known of this.begun) if (isWithin(known, path)) this.begun.delete(known)
    this.#index()
  }

  #index(): void {
    this.#positions.clear()
    for (const path of this.#results.keys()) this.#positions.set(path, this.#positions.size)
    this.#failuresIn.clear()
    for (const [path, failure] of this.#failures) this.#indexFailure(path, failure)
  }

  #indexFailure(path: string, { step }: Failure): void {
    for (const outer of pathsAround(step)) {
      const known = this.#failuresIn.get(outer)
      if (known) known.push(path)
      else this.#failuresIn.set(outer, [path])
    }
  }

  /** Returns the first failure within the step at `path` that satisfies `fits`, and the step that must rescue it. */
  #failureIn(
    path: string,
    fits: (rescuer: string, failure: Failure) => boolean,
  ): readonly [rescuer: string, failure: Failure] | undefined {
    for (const rescuer of this.#failuresIn.get(path) ?? []) {
      const failure = this.#failures.get(rescuer)
      if (failure && fits(rescuer, failure)) return [rescuer, failure]
    }
    return undefined
  }

  /** True if a failure is recorded for the step at `path` or one of its nested steps. */
  hasFailureIn(path: string): boolean {
    return this.#failuresIn.has(path)
  }

  /** Returns the paths of all steps and iterations in which something has finished or failed. */
  reached(): ReadonlySet<string> {
    const failed = this.rollback ? [this.rollback.failure.step] : []
    const paths = [...this.#results.keys(), ...this.#tried.keys(), ...this.#failuresIn.keys(), ...failed]
    return new Set(paths.flatMap(pathsAround))
  }

  /** True if the step at `path`, or a nested one, had an effect before a remedy ended, and was not repeated since. */
  predates(path: string, remedy: Pick<FinishedRemedy, 'endedMs' | 'tried'>): boolean {
    const before =
      this.#before.get(remedy) ??
      new Set(
        [...this.#results]
          .flatMap(([known, { status, endedMs }]) =>
            status !== 'notNeeded' && endedMs < remedy.endedMs ? known : [],
          )
          .flatMap(pathsAround),
      )
    this.#before.set(remedy, before)
    return before.has(path) || remedy.tried.some((tried) => isWithin(tried, path) && this.#tried.has(tried))
  }

  /** The failures of `always` steps. They never prompt for a decision. */
  get failedAlways(): readonly Failure[] {
    return [...this.#failures].flatMap(([path, failure]) =>
      path === failure.step && path.includes('/always/') ? [failure] : [],
    )
  }

  /** Returns the failure that the step at `path` must rescue. */
  rescued(path: string): Failure | undefined {
    return this.#failures.get(path)
  }

  /** Returns the recorded failure of the step at `path`, and the step that must rescue it. */
  leftFor(path: string): readonly [rescuer: string, failure: Failure] | undefined {
    return this.#failureIn(path, (_, { step }) => step === path)
  }

  /** Returns the step that must rescue a failure inside `path`, provided that the rescuer is at or above `path`. */
  rescuerLeaving(path: string): string | undefined {
    return this.#failureIn(
      path,
      (rescuer, { step }) => rescuer !== step && (rescuer === path || !isWithin(rescuer, path)),
    )?.[0]
  }

  /** Returns the position of a step's result in the order of completion. */
  readonly order = (path: string): number | undefined => this.#positions.get(path)

  /**
   * Records a failure that does not prompt for a decision. `path` is the step that must rescue it, or the failed step
   * itself if there is none.
   */
  keepFailure(path: string, failure: Failure): void {
    const before = this.#failures.get(path)
    this.#failures.set(path, failure)
    if (before === undefined) this.#indexFailure(path, failure)
    else if (before.step !== failure.step) this.#index()
  }

  tried(path: string): Tried | undefined {
    return this.#tried.get(path)
  }

  /** Paths of the steps that were attempted without success. */
  get triedPaths(): readonly string[] {
    return [...this.#tried.keys()]
  }

  /** Records a failed attempt. `failed` never replaces `unknown`, because an earlier attempt may have taken effect. */
  keepTried(path: string, failure: Tried): void {
    if (this.#tried.get(path) !== 'unknown') this.#tried.set(path, failure)
  }

  /** Returns the number of the next question. */
  nextAsk(): number {
    return ++this.#asks
  }

  keepOverride(used: OverrideUsed): void {
    this.overrides = [...this.overrides, used]
  }

  keepApproved(harm: Harm): void {
    this.approved = [...this.approved.filter((before) => !covers(harm, before)), { ...harm }]
  }

  /** Only the newest codes are kept, so a run with thousands of questions may ask again. */
  keepAccepted(codes: readonly string[]): void {
    this.accepted = [...new Set([...this.accepted, ...codes])].slice(-1000)
  }

  beginRollback(failure: Failure, decision: Decision | undefined): void {
    this.rollback ??= decision ? { failure, decision } : { failure }
  }

  withdrawRollback(): void {
    this.rollback = undefined
    this.#undone.clear()
  }
}

/** Returns `path` and all its ancestors: `a`, `a[x]` and `a[x]/b` for `a[x]/b`. */
const pathsAround = (path: string): readonly string[] =>
  [...path.matchAll(/[/[]|$/g)].map(({ index }) => path.slice(0, index))
