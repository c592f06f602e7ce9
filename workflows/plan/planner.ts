import { holds } from '../../dsl/expression/expression.ts'
import type { CallStep, EndStep, ForEachStep, Step } from '../../dsl/program/program.ts'
import { checkCallInputs, enteredCallee, foreseenCallee, outputsOf } from '../interpreter/callee.ts'
import { refused, StepFailure } from '../interpreter/failure.ts'
import { hasBody } from '../interpreter/run.ts'
import {
  contextOf,
  loopItems,
  iterations,
  concurrencyOf,
  partContext,
  rootContext,
} from '../interpreter/step-context.ts'
import type { Plan, PlanMark, PlanVerdict } from '../contract/plan.ts'
import { PlanChanges } from './plan-changes.ts'
import {
  certaintyOf,
  conditionOf,
  doubtOf,
  Doubts,
  doubtVariables,
  markOf,
  ownSteps,
  predictEach,
  predictExpression,
  type Predictions,
  predictTemplate,
} from './plan-knowledge.ts'
import { type PlanContext, PlanLines, type PlanStart, WouldEnd } from './plan-lines.ts'
import { PlanHooks } from './plan-hooks.ts'
import { PlanNotes } from './plan-notes.ts'
import { PlanSteps } from './plan-steps.ts'
import { conditionToAsk, willNotAsk, noteWarnings, planQuestion, planWait } from './plan-waiting.ts'
import { refusalText } from '../interpreter/preflight.ts'
import { tooLongAtStart, whyTooLong } from '../interpreter/loop-limits.ts'
import { summaryOf } from '../interpreter/summary.ts'
import { Scope } from '../interpreter/scope.ts'
import type { Values } from '../../dsl/util/json.ts'

type Planned = Pick<Plan, 'verdict' | 'steps' | 'approvals' | 'noReturn' | 'open' | 'membership' | 'warnings'>

/**
 * Walks a program as a run would, but changes nothing: read actions are run and all others are previewed. Values that
 * are not known until the run are marked with the reason. The plan ends where a run would definitely fail.
 */
export async function makePlan(start: PlanStart): Promise<Planned> {
  const planner = new Planner(start)
  const planned = await planner.plan()
  if (planned.verdict.kind === 'refused' || start.ports.preflight === undefined) return planned
  const unmet = await start.ports.preflight(planner.notes.ended)
  const required = unmet.filter(({ optional }) => !optional)
  const warnings = unmet
    .filter(({ optional }) => optional)
    .map(({ summary, why }) => `Whether “${summary}” will be possible: ${why}`)
  const open = [...planned.open, ...warnings]
  if (required[0] === undefined) return { ...planned, open }
  const { step, summary, code } = required[0]
  const why = refusalText(required)
  return { ...planned, open, verdict: { kind: 'refused', step, summary, why, ...(code && { code }) } }
}

export class Planner {
  readonly notes: PlanNotes
  readonly #start: PlanStart
  readonly #lines: PlanLines
  readonly #steps: PlanSteps
  readonly #changes: PlanChanges
  readonly #hooks: PlanHooks

  constructor(start: PlanStart) {
    this.#start = start
    this.notes = new PlanNotes(start.ports.report)
    this.#lines = new PlanLines(start, this.notes)
    this.#steps = new PlanSteps(this.#lines)
    this.#hooks = new PlanHooks(this.#lines)
    this.#changes = new PlanChanges(this.#lines, this.#hooks)
  }

  async plan(): Promise<Planned> {
    const { program, given } = this.#start
    const root = rootContext(Scope.of(given), program.quorum)
    const begin = async () => this.notes.beginWith(await this.#start.model)
    const tooLong = this.#start.longLoops && tooLongAtStart(program.steps, root)
    if (tooLong) {
      await begin()
      const { step, path, why } = tooLong
      const summary = summaryOf(step, program.actions, root.scope.values())
      return {
        verdict: { kind: 'refused', code: 'too-large', step: path, summary, why },
        ...this.notes.all(),
      }
    }
    let verdict: PlanVerdict = { kind: 'ready' }
    try {
      const top: PlanContext = { ...root, doubts: new Doubts(), depth: 0, happens: 'yes' }
      // The runbook's initial checks are read-only, so they can run before the cluster model is available.
      const checks = program.steps[0]?.key === 'phase-0' ? 1 : 0
      try {
        await this.#walk(program.steps.slice(0, checks), top)
      } finally {
        await begin()
      }
      await this.#walk(program.steps.slice(checks), top)
      this.#hooks.atEnd()
    } catch (error) {
      if (!(error instanceof WouldEnd)) throw error
      verdict = error.verdict
    }
    return { verdict, ...this.notes.all() }
  }

  async #walk(steps: readonly Step[], parent: PlanContext): Promise<void> {
    for (const step of steps) {
      const pause = this.#start.ports.breathe?.()
      if (pause) await pause
      await this.#step(step, stepIn(parent, step))
    }
  }

  async #step(step: Step, at: PlanContext): Promise<void> {
    if (at.scope.ended !== undefined) return this.#lines.add(step, at, { certainty: 'sure' }, 'no')
    const here: PlanContext = at.doubts.get(mayHaveEnded) ? { ...at, happens: 'perhaps' } : at
    if (step.kind === 'approve') noteWarnings(this.#lines, step, here)
    if (step.kind === 'approve' && willNotAsk(this.#lines, step, here))
      return this.#lines.add(step, here, { certainty: 'sure' }, 'no')
    const condition = step.kind === 'approve' ? conditionToAsk(this.#lines, step, here) : step.if
    if (condition === undefined) return this.#withParts(step, here)
    const needed = predictExpression(condition, here, (values) => holds(condition, values))
    if (needed.kind === 'wrong') return this.#lines.addFailing(step, here, needed)
    const known = { ...here, condition: conditionOf(condition, needed) }
    if (needed.kind === 'value')
      return needed.value ? this.#withParts(step, known) : this.#notNeeded(step, known)
    const { model } = this.notes
    const summary = this.#lines.summary(namedIn(step), here)
    this.notes.leaveOpen(`Whether “${summary}” is needed: ${needed.because}.`)
    await this.#withParts(step, { ...known, happens: 'perhaps' })
    this.notes.maySkip(model, this.#lines.summary(step, here))
    doubtVariables([step], here, { kind: 'unknown', because: needed.because })
  }

  #notNeeded(step: Step, here: PlanContext): void {
    const { certainty = 'sure', because = 'the condition is re-evaluated' } = here.condition ?? {}
    this.#lines.add(step, here, { certainty }, 'no')
    if (certainty !== 'now') return
    this.#lines.noteDormant(step, here)
    const summary = this.#lines.summary(namedIn(step), here)
    this.notes.leaveOpen(`“${summary}” is not currently needed. The run will check again because ${because}.`)
    doubtVariables([step], here, { kind: 'now', because })
  }

  /**
   * Plans a step with its `rescue` and `always` steps. Whether the `rescue` steps are needed is not known until the
   * run.
   */
  async #withParts(step: Step, here: PlanContext): Promise<void> {
    await this.#needed(step, step.rescue ? { ...here, rescued: true } : here)
    if (!step.rescue && !step.always) return
    const summary = this.#lines.summary(step, here)
    if (step.rescue) {
      const rescue = { ...inside(partContext('rescue', here)), happens: 'perhaps' } as const
      const mark = { certainty: 'unknown', because: `it runs only if “${summary}” fails` } as const
      this.#header('rescue', rescue, 'if it fails', mark)
      if (step.rescue.some(endsRunbook)) here.doubts.set(mayHaveEnded, { kind: 'now', because: mark.because })
      for (const one of step.rescue) this.#lines.add(one, stepIn(inside(rescue), one), mark)
      if (this.#start.preflight?.ended[here.path]?.status === 'rescued')
        doubtVariables(step.rescue, here, { kind: 'unknown', because: mark.because })
    }
    if (step.always) {
      const always = inside(partContext('always', here))
      this.#header('always', always, 'always', { certainty: 'sure' })
      const outer = here.doubts.get('outcome')
      here.doubts.set('outcome', { kind: 'unknown', because: `“${summary}” must finish first` })
      await this.#walk(step.always, { ...inside(always), scope: here.scope.despiteEnd() })
      here.doubts.set('outcome', outer)
    }
  }

  #header(kind: 'rescue' | 'always' | 'iteration', here: PlanContext, summary: string, mark: PlanMark): void {
    const { path, depth, happens } = here
    this.notes.add({ step: path, kind, summary, depth, happens, ...mark })
  }

  /** In a preflight check, skips finished steps and reads that no change depends on. */
  #passesOver(step: Step, here: PlanContext): boolean {
    const { preflight } = this.#start
    if (preflight === undefined || hasBody(step) || step.kind === 'set' || step.kind === 'end') return false
    const ended = preflight.ended[here.path]
    if (ended?.output !== undefined) this.#lines.setOutput(step, here, ended.output, undefined)
    if (ended?.output !== undefined && step.kind === 'uses') this.#steps.remember(step, here, ended.output)
    if (ended !== undefined) return true
    const reads = step.kind === 'gate' || (step.kind === 'uses' && this.#lines.isRead(step.uses))
    if (!reads || preflight.needsOutputOf(step)) return false
    this.#lines.setUnknown(step, here, 'the read was skipped')
    return true
  }

  async #needed(step: Step, here: PlanContext): Promise<void> {
    if (this.#passesOver(step, here)) return
    switch (step.kind) {
      case 'uses':
        return this.#lines.isRead(step.uses) ? this.#steps.read(step, here) : this.#changes.change(step, here)
      case 'gate':
        await this.#steps.gate(step, here)
        return this.#hooks.afterGate(here)
      case 'assert':
        return this.#steps.assert(step, here)
      case 'set':
        return this.#steps.set(step, here)
      case 'end':
        return this.#end(step, here)
      case 'wait':
        return planWait(this.#lines, step, here)
      case 'notify':
        return this.#steps.notify(step, here)
      case 'approve':
      case 'manual':
      case 'ask':
        return planQuestion(this.#lines, step, here)
      case 'steps':
      case 'parallel':
        this.#lines.add(step, here, { certainty: 'sure', ...this.#lines.undoOf(step, here) })
        return this.#walk(step.steps, inside(here))
      case 'forEach':
        return this.#each(step, here)
      case 'call':
        return this.#call(step, here)
      default:
        return this.#steps.unknownKind(step, here)
    }
  }

  /** Plans an `end` step. The steps after it are planned too, unless the run is certain to end here. */
  #end(step: EndStep, here: PlanContext): void {
    this.#lines.add(step, here, { certainty: 'sure' })
    const summary = this.#lines.summary(step, here)
    if (here.happens === 'yes' && this.#lines.doubt === undefined) here.scope.end(summary)
    else here.doubts.set(mayHaveEnded, { kind: 'now', because: `the run may end at “${summary}”` })
  }

  /** Plans the first round. The number of rounds is not known until the run. */
  async #repeat(step: ForEachStep, here: PlanContext): Promise<void> {
    const summary = this.#lines.summary(step, here)
    const because = `“${summary}” may take several rounds`
    this.#lines.add(step, here, { certainty: 'sure', ...this.#lines.undoOf(step, here) })
    for (const round of iterations([1], step, here)) await this.#walk(step.steps, inside(round))
    this.notes.leaveOpen(`How many rounds “${summary}” will take.`)
    doubtVariables([step], here, { kind: 'unknown', because })
    for (const one of ownSteps(step)) this.#lines.setUnknown(one, here, because)
  }

  async #each(step: ForEachStep, here: PlanContext): Promise<void> {
    if (step.until) return this.#repeat(step, here)
    const size = step.batch ?? step.atMost
    const count = size && predictTemplate(size, here)
    const items =
      count?.kind === 'unknown'
        ? count
        : predictExpression(step.forEach, here, (values) => {
            concurrencyOf(step, values)
            return loopItems(step, values)
          })
    if (items.kind === 'wrong') return this.#lines.addFailing(step, here, items)
    const message =
      this.#start.longLoops && items.kind === 'value' ? whyTooLong(step, items.value, here) : undefined
    if (message !== undefined) return this.#lines.addFailing(step, here, refused('too-large', message))
    const { doubts } = here
    const outer = doubts.get(step.as)
    doubts.set(step.as, doubtOf(items))
    if (items.kind === 'unknown') {
      const { model } = this.notes
      const summary = this.#lines.summary(step, here)
      this.notes.leaveOpen(`The items of “${summary}”: ${items.because}.`)
      this.#lines.add(step, here, certaintyOf(items))
      await this.#walk(step.steps, { ...inside(here), happens: 'perhaps' })
      this.notes.maySkip(model, this.#lines.summary(step, here))
    } else {
      if (items.value.length === 0 && items.doubt) this.#lines.noteDormant(step, here)
      const said = paceOf(step, items.value.length, here)
      this.#lines.add(step, here, { ...certaintyOf(items), ...said, ...this.#lines.undoOf(step, here) })
      for (const [index, body] of iterations(items.value, step, here).entries()) {
        const left = items.value.length - index
        if (this.#start.longLoops && this.notes.isFull && left > 1) {
          await this.#furtherItems(step, here, left)
          break
        }
        const iteration = inside(body)
        this.#header('iteration', iteration, body.label, certaintyOf(items))
        await this.#walk(step.steps, inside(iteration))
      }
    }
    doubts.set(step.as, outer)
  }

  /** Plans the loop body once to represent all items that do not fit in the plan. */
  async #furtherItems(step: ForEachStep, here: PlanContext, count: number): Promise<void> {
    const { model } = this.notes
    const summary = this.#lines.summary(step, here)
    const doubt = { kind: 'unknown', because: 'the plan is too large to list every item' } as const
    const rest: PlanContext = { ...inside(here), path: `${here.path}[…]` }
    const items = `${count} more ${step.batch ? 'batches' : 'items'}`
    this.notes.leaveOpen(`The ${items} of “${summary}”: ${doubt.because}.`)
    this.#header('iteration', rest, items, markOf(doubt))
    here.doubts.set(step.as, doubt)
    doubtVariables([step], here, doubt)
    await this.#walk(step.steps, { ...inside(rest), happens: 'perhaps' })
    doubtVariables([step], here, doubt)
    this.notes.maySkip(model, summary)
  }

  async #call(step: CallStep, here: PlanContext): Promise<void> {
    const inputs = predictEach(step.with, here)
    const gap = inputs.each.map(([, one]) => one).find(({ kind }) => kind !== 'value')
    let callee: PlanContext
    try {
      const context =
        gap === undefined
          ? enteredCallee(step, here, this.#start.locked)
          : { ...foreseenCallee(step, here), scope: here.scope.forCall(knownInputs(step, inputs, here)) }
      callee = { ...inside(here), ...context, depth: here.depth + 1, doubts: new Doubts() }
    } catch (error) {
      if (!(error instanceof StepFailure)) throw error
      return this.#lines.addFailing(step, here, error)
    }
    for (const [name, one] of inputs.each) callee.doubts.set(`inputs.${name}`, doubtOf(one))
    const mark = gap === undefined ? { certainty: 'sure' as const } : certaintyOf(gap)
    this.#lines.add(step, here, { ...mark, ...this.#lines.undoOf(step, here) })
    await this.#walk(step.steps, callee)
    const outputs = predictEach(step.output ? { whole: step.output } : step.outputs, callee)
    const doubts = outputs.each.map(([, one]) => doubtOf(one)).filter((doubt) => doubt !== undefined)
    const missing = doubts.find(({ kind }) => kind === 'unknown') ?? callee.doubts.get(mayHaveEnded)
    const doubt = missing ? ({ kind: 'partly', because: missing.because } as const) : doubts[0]
    if (callee.scope.ended !== undefined)
      this.#lines.setOutput(step, here, outputsOf(step, callee).output, undefined)
    else if (!step.output) this.#lines.setOutput(step, here, outputs.known, doubt)
    else this.#lines.setOutput(step, here, outputs.known['whole'] ?? null, doubts[0])
  }
}

const stepIn = (parent: PlanContext, step: Step): PlanContext => ({
  ...contextOf(step, parent),
  condition: undefined,
})

function paceOf(step: ForEachStep, items: number, { scope }: PlanContext): { readonly said?: string } {
  if (items === 0) return { said: 'the list is empty' }
  const most = step.ofBatch ? 1 : Math.min(items, concurrencyOf(step, scope.values()) ?? 1)
  return most > 1 ? { said: `${most} at a time` } : {}
}

/** Returns the step whose name identifies this one. For an unnamed group, that is its first step. */
function namedIn(step: Step): Step {
  const [first] = step.kind === 'steps' && step.name === undefined ? step.steps : []
  return first === undefined ? step : namedIn(first)
}

const inside = (here: PlanContext): PlanContext => ({ ...here, depth: here.depth + 1 })

/** Validates the known inputs of a call and applies defaults. Throws `StepFailure` if any is invalid. */
function knownInputs({ inputs }: CallStep, { known, missing }: Predictions, { scope }: PlanContext): Values {
  const specs = Object.entries(inputs).filter(([name]) => !missing.includes(name))
  const checked = checkCallInputs(Object.fromEntries(specs), known, scope)
  if (checked.ok) return checked.value
  throw refused('invalid-input', checked.problems.map(({ message }) => message).join('; '))
}

const endsRunbook = (step: Step): boolean => ownSteps(step).some(({ kind }) => kind === 'end')

/** A `Doubts` key that means the runbook may already have ended. Expressions cannot reference this name. */
const mayHaveEnded = ' end'
