import { canonicalText } from '../../dsl/util/canonical.ts'
import { asText, holds } from '../../dsl/expression/expression.ts'
import type { AssertStep, GateStep, NotifyStep, SetStep, Step, UsesStep } from '../../dsl/program/program.ts'
import type { PlanMark } from '../contract/plan.ts'
import { refused, StepFailure } from '../interpreter/failure.ts'
import {
  certaintyOf,
  conditionOf,
  doubtOf,
  knownValues,
  markOf,
  predictAll,
  predictExpression,
  type Prediction,
  predictTemplate,
} from './plan-knowledge.ts'
import type { PlanContext, PlanLines } from './plan-lines.ts'
import { problemsText, renderText } from '../interpreter/summary.ts'
import { isJsonMap, type Json, recordOf, type Values } from '../../dsl/util/json.ts'

type Answer = { readonly output: Json } | { readonly failure: StepFailure }

/** Plans the steps that make no changes themselves. Read actions are run, and other steps are evaluated. */
export class PlanSteps {
  readonly #lines: PlanLines
  /** Results cached by action and input. Each read runs only once, because a plan describes a single point in time. */
  readonly #answers = new Map<string, Answer>()

  constructor(lines: PlanLines) {
    this.#lines = lines
  }

  async read(step: UsesStep, here: PlanContext): Promise<void> {
    const details = { action: step.uses, effect: 'read' } as const
    const input = this.#inputOf(step, here)
    if (input.kind === 'wrong') return this.#lines.addFailing(step, here, input)
    if (input.kind === 'unknown') {
      this.#lines.setUnknown(step, here, input.because)
      return this.#lines.add(step, here, { ...details, ...certaintyOf(input) })
    }
    const answer = await this.#ask(step, step.uses, input.value, here)
    if ('failure' in answer) return this.#lines.addFailing(step, here, answer.failure, { with: input.value })
    const message = problemsText(step, answer.output, knownValues(here))
    if (message !== undefined)
      return this.#lines.addFailing(step, here, refused('problems', message), {
        ...details,
        with: input.value,
      })
    const { lost, unreachable } = recordOf(answer.output)
    if (isJsonMap(answer.output)) this.#lines.notes.addForecast(answer.output['forecast'] ?? [])
    const { recovery } = this.#lines.start.program.actions[step.uses] ?? {}
    if (recovery === 'survey' && lost === true)
      this.#lines.unreachable = [unreachable ?? []].flat().map(String)
    if (recovery === 'check' && lost === true) this.#lines.unreachable ??= []
    const doubt = doubtOf(input) ?? this.#lines.doubt
    this.#lines.setOutput(step, here, answer.output, doubt)
    this.#lines.add(step, here, {
      ...details,
      with: input.value,
      ...markOf(doubt),
      ...problemsIn(answer.output),
    })
  }

  async gate(step: GateStep, here: PlanContext): Promise<void> {
    if (this.#lines.start.skipsRecovered && here.quorum === 'lost' && this.#lines.doubt !== undefined)
      this.#lines.awaited ??= this.#lines.summary(step, here)
    const input = this.#inputOf(step, here)
    const stable = predictTemplate(step.stableMs, here)
    const timeout = step.timeout && predictTemplate(step.timeout, here)
    const gate = {
      source: step.until.source,
      timeoutMs: timeout?.kind === 'value' ? Number(timeout.value) : step.gateTimeoutMs,
      ...(stable.kind === 'value' && typeof stable.value === 'number' ? { stableMs: stable.value } : {}),
    }
    const details = { action: step.gate, effect: 'read', ...this.#lines.undoOf(step, here) } as const
    if (input.kind === 'wrong') return this.#lines.addFailing(step, here, input, details)
    if (input.kind === 'unknown') {
      this.#lines.setUnknown(step, here, input.because)
      const mark = certaintyOf(input)
      return this.#lines.add(step, here, { ...details, ...mark, gate: { ...gate, ...mark } })
    }
    const answer = await this.#ask(step, step.gate, input.value, here)
    const doubt = doubtOf(input) ?? this.#lines.doubt
    const opens = 'failure' in answer ? undefined : opensFor(step, here, answer.output)
    const mark = markOf((opens && doubtOf(opens)) ?? doubt)
    if ('output' in answer && opens?.kind === 'value' && opens.value)
      this.#lines.setOutput(step, here, answer.output, doubt)
    else {
      const summary = this.#lines.summary(step, here)
      this.#lines.setUnknown(step, here, `the run first waits for “${summary}”`)
      if (this.#lines.isCertain(here))
        this.#lines.notes.leaveOpen(`“${summary}” is not currently satisfied; a run would wait for it.`)
    }
    this.#lines.add(step, here, {
      ...details,
      with: input.value,
      ...mark,
      gate: { ...gate, ...mark, ...(opens?.kind === 'value' ? { holds: opens.value } : {}) },
      ...('failure' in answer ? { said: answer.failure.message } : problemsIn(answer.output)),
    })
  }

  assert(step: AssertStep, here: PlanContext): void {
    const asserts = step.assert.map(({ that, else: otherwise }) => {
      const one = predictExpression(that, here, (values) => holds(that, values))
      const condition = conditionOf(that, one)
      if (one.kind === 'wrong') return { ...condition, holds: false, message: one.message }
      if (one.kind === 'unknown' || one.value) return condition
      return { ...condition, message: renderText(otherwise, knownValues(here)) }
    })
    const broken = asserts.find((one) => one.holds === false)
    if (broken === undefined) {
      const doubtful = asserts.find(({ certainty }) => certainty !== 'sure')
      const because = doubtful?.because === undefined ? {} : { because: doubtful.because }
      return this.#lines.add(step, here, { certainty: doubtful?.certainty ?? 'sure', ...because, asserts })
    }
    const message = ('message' in broken ? broken.message : undefined) ?? broken.source
    const isCertain = broken.certainty === 'sure' && this.#lines.isCertain(here)
    this.#lines.addFailing(step, here, refused('assertion', message), { asserts }, isCertain)
  }

  set(step: SetStep, here: PlanContext): void {
    let mark: PlanMark = { certainty: 'sure' }
    for (const [name, template] of Object.entries(step.set)) {
      const one = predictTemplate(template, here)
      if (one.kind === 'wrong') return this.#lines.addFailing(step, here, one)
      if (one.kind === 'value') here.scope.setVariables({ [name]: one.value })
      const doubt = doubtOf(one)
      here.doubts.set(`vars.${name}`, doubt)
      if (doubt !== undefined) mark = markOf(doubt)
    }
    this.#lines.add(step, here, mark)
  }

  notify(step: NotifyStep, here: PlanContext): void {
    const one = predictTemplate(step.message, here)
    this.#lines.setUnknown(step, here, `“${this.#lines.summary(step, here)}” comes first`)
    this.#lines.add(step, here, {
      ...certaintyOf(one),
      ...(one.kind === 'value' ? { said: `sends a notification: ${asText(one.value)}` } : {}),
    })
  }

  /** Plans a step of an unrecognized kind, which is assumed to be able to change anything. */
  unknownKind(step: Step, here: PlanContext): void {
    const because = 'its effect is not known until the run'
    this.#lines.add(step, here, { certainty: 'unknown', because })
    this.#lines.notes.leaveOpen(`“${this.#lines.summary(step, here)}”: ${because}.`)
    this.#lines.changedBy(step, here)
    this.#lines.setUnknown(step, here, because)
  }

  /**
   * Caches a result that the run already has. Without quorum, repeating the query would wait for every dead host again.
   */
  remember(step: UsesStep, here: PlanContext, output: Json): void {
    const input = predictAll(step.with, here)
    if (input.kind === 'value' && here.quorum === 'lost')
      this.#answers.set(`${step.uses} ${canonicalText(input.value)}`, { output })
  }

  #inputOf(step: UsesStep | GateStep, here: PlanContext): Prediction<Values> {
    if (this.#lines.awaited === undefined) return predictAll(step.with, here)
    return { kind: 'unknown', because: `the run first waits for “${this.#lines.awaited}”` }
  }

  async #ask(step: UsesStep | GateStep, action: string, input: Values, here: PlanContext): Promise<Answer> {
    const key = `${action} ${canonicalText(input)}`
    const answer = this.#answers.get(key) ?? (await this.#read(step, action, input, here))
    this.#answers.set(key, answer)
    return answer
  }

  async #read(step: UsesStep | GateStep, action: string, input: Values, here: PlanContext): Promise<Answer> {
    try {
      return { output: await this.#lines.start.ports.read(this.#lines.callOf(step, action, input, here)) }
    } catch (error) {
      if (error instanceof StepFailure) return { failure: error }
      throw error
    }
  }
}

/** True if a gate's condition is currently met. A condition that cannot be evaluated counts as not met. */
function opensFor({ until }: GateStep, here: PlanContext, gate: Json): Prediction<boolean> {
  const opens = predictExpression(until, here, (values) => holds(until, { ...values, gate }))
  return opens.kind === 'wrong' ? { kind: 'value', value: false, doubt: undefined } : opens
}

/** Joins the problems listed in an output into one string. */
function problemsIn(output: Json): { readonly said?: string } {
  const { problems } = recordOf(output)
  if (!Array.isArray(problems) || problems.length === 0) return {}
  return { said: problems.map(String).join(' ') }
}
