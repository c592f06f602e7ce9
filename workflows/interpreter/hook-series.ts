import { hooksOf, hookSummary, type KeyedHook } from '../../dsl/program/hooks.ts'
import type { HookEvent } from '../../dsl/program/program.ts'
import { mapValues, recordOf, type Values } from '../../dsl/util/json.ts'
import { asText } from '../../dsl/expression/expression.ts'
import { argvText } from '../../dsl/util/argv-text.ts'
import { shortened } from '../../dsl/util/text.ts'
import type { HookLines, HookProgress, HookState, StepView } from '../contract/ports.ts'
import { runHook } from './hook-runner.ts'
import type { Run } from './run.ts'
import type { InitialValues } from './scope.ts'

/** An occasion on which the hooks of one event run, one after the other. */
export interface Occasion extends Pick<HookLines, 'side' | 'anchor'> {
  readonly event: HookEvent
  readonly member?: string
  readonly inputs: Values
  /** If set, a failed hook is noted as a warning, and the next one runs. */
  readonly goesOn?: boolean
  readonly untilMs?: number | undefined
}

export interface HookFailure {
  readonly id: string
  readonly event: HookEvent
  readonly summary: string
  /** The advice to show if the run continues without the hook. */
  readonly advice: string
  readonly why: string
  /** True if the hook's failed step is `skippable`. */
  readonly skippable: boolean
}

type SeriesEnd = { readonly outputs: Values } | { readonly failure: HookFailure }

const noHooksYet: HookState = { out: [], open: {}, lines: {}, warnings: [] }

/** Runs the hooks of an occasion, resumes them after a failure, and shows them among the steps of the run. */
export class HookSeries {
  readonly #run: Run
  readonly #initial: InitialValues

  constructor(run: Run, initial: InitialValues) {
    this.#run = run
    this.#initial = initial
    for (const [path, lines] of Object.entries(this.state.lines)) run.outline.insert(path, lines)
  }

  get state(): HookState {
    return this.#run.memory.hooks ?? noHooksYet
  }

  keep(change: Partial<HookState>): void {
    this.#run.memory.hooks = { ...this.state, ...change }
  }

  warn(warning: string): void {
    this.keep({
      warnings: [...new Set([...this.state.warnings, shortened(warning.trim(), 900)])].slice(0, 10),
    })
  }

  async run(occasion: Occasion): Promise<SeriesEnd> {
    for (const hook of hooksOf(this.#run.program, occasion.event)) {
      const failure = await this.#runOne(hook, occasion)
      if (failure && !occasion.goesOn) return { failure }
      if (failure)
        this.warn(`The ${failure.summary} failed: ${shortened(failure.why, 300)}\n${failure.advice}`)
    }
    return { outputs: this.close(occasion) }
  }

  /** Forgets an occasion, so that its hooks start afresh next time. Returns the outputs of those that had finished. */
  close({ event, member }: Pick<Occasion, 'event' | 'member'>): Values {
    const ids = hooksOf(this.#run.program, event).map((hook) => idOf(hook, member))
    const { open } = this.state
    this.keep({ open: Object.fromEntries(Object.entries(open).filter(([id]) => !ids.includes(id))) })
    return Object.assign({}, ...ids.map((id) => open[id]?.outputs))
  }

  skip({ id, summary, advice }: HookFailure, note: string): void {
    const { path = '' } = this.state.open[id] ?? {}
    const lines = this.state.lines[path]
    this.#keepOpen(id, { path, outputs: {} })
    this.warn(`The ${summary} was ${note}. ${advice}`)
    const views = lines?.views.slice(0, 1).map((view): StepView => ({ ...view, status: 'skipped', note }))
    if (lines && views) this.#show(path, { ...lines, views })
  }

  async #runOne(hook: KeyedHook, occasion: Occasion): Promise<HookFailure | undefined> {
    const { ports, locked = '' } = this.#run
    const { member, inputs, untilMs } = occasion
    const [id, summary] = [idOf(hook, member), hookSummary(hook, member)]
    const known = this.state.open[id]
    if (known?.outputs) return undefined
    const path = known?.state ? known.path : this.#nextPath(hook, member)
    const { side, anchor } = this.state.lines[path] ?? occasion
    const header: StepView = { step: path, summary, status: 'running', depth: 0, startedMs: ports.now() }
    let steps: readonly StepView[] = []
    const show = (change: Partial<StepView> = {}) =>
      this.#show(path, { side, anchor, views: [{ ...header, ...change }, ...steps] })
    show()
    const runbook = String(recordOf(this.#initial.run)['runbook'])
    const offered = { ...inputs, cluster: locked, runbook, reason: ports.process?.reason ?? '' }
    const showSteps = (views: readonly StepView[]) => {
      steps = views.map((view) => ({ ...view, depth: view.depth + 1 }))
      show()
    }
    const end = await runHook(this.#run, this.#initial, {
      hook,
      path,
      offered,
      state: known?.state,
      untilMs,
      show: showSteps,
    })
    if ('outputs' in end) {
      this.#keepOpen(id, { path, ...end })
      show({ status: 'done', endedMs: ports.now() })
      return undefined
    }
    this.#keepOpen(id, { path, ...(end.state && { state: end.state }) })
    show({ status: 'failed', endedMs: ports.now(), ...(steps.length === 0 && { note: end.why }) })
    const { event } = hook
    return {
      id,
      event,
      summary,
      why: end.why,
      skippable: end.skippable,
      advice: adviceFor(hook, offered, member),
    }
  }

  /** Remote jobs are named after the paths of their steps, so each call of a hook needs its own. */
  #nextPath({ key }: KeyedHook, member: string | undefined): string {
    const pathOf = (count: number): string => {
      const label = [member ?? [], count > 1 ? count : []].flat().join('.')
      return label === '' ? key : `${key}[${label}]`
    }
    let count = 1
    while (pathOf(count) in this.state.lines) count++
    return pathOf(count)
  }

  #keepOpen(id: string, progress: HookProgress): void {
    this.keep({ open: { ...this.state.open, [id]: progress } })
  }

  /** The state has only the first line, because every continue-as-new copies it. */
  #show(path: string, lines: HookLines): void {
    const { outline, memory, report } = this.#run
    this.keep({ lines: { ...this.state.lines, [path]: { ...lines, views: lines.views.slice(0, 1) } } })
    outline.insert(path, lines)
    report(memory.rollback ? 'rollingBack' : 'running')
  }
}

/** Names the command that makes up for an after hook. */
function adviceFor({ name, event, program }: KeyedHook, offered: Values, member: string | undefined): string {
  if (event.startsWith('before')) return ''
  const inputs = Object.entries(offered)
    .filter(([input, value]) => value !== '' && program?.inputs[input] !== undefined)
    .flatMap(([input, value]) => ['-i', `${input}=${asText(value)}`])
  const state = member === undefined ? '' : `${member} may still be out of service. `
  return `${state}To run the hook: \`${argvText(['quorate', 'run', name, ...inputs])}\``
}

const idOf = ({ key }: KeyedHook, member = ''): string => `${key} ${member}`

/** Returns the state for a corrected program, in which unfinished hooks start again. */
export const afterReload = (state: HookState): HookState => ({
  ...state,
  open: mapValues(state.open, ({ state: _state, ...progress }) => progress),
})
