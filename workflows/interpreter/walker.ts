import { asText, holds } from '../../dsl/expression/expression.ts'
import { type CallStep, isQuestion, type NotifyStep, type Step } from '../../dsl/program/program.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { answeredBy } from './approval.ts'
import { enteredCallee, outputsOf } from './callee.ts'
import {
  AlwaysStepFailed,
  CallRestarted,
  failureOf,
  orStepFailure,
  RescueNeeded,
  RunCancelled,
  refused,
  StepFailure,
} from './failure.ts'
import { summaryOf } from './summary.ts'
import { isSettled, needsPolicy, questionOf } from './harm-approval.ts'
import { whyTooLong } from './loop-limits.ts'
import { noticeOf, notificationStepResult } from './notice.ts'
import { overrideNote } from './override.ts'
import { type LeafStep, Performer } from './perform.ts'
import {
  contextOf,
  loopItems,
  iterations,
  concurrencyOf,
  partContext,
  type StepContext,
} from './step-context.ts'
import type { Failure, StepResult, StepView } from '../contract/ports.ts'
import { type Direction, hasBody, type Run, type StepWithBody } from './run.ts'
import { EndOfRun } from './run-end.ts'
import { defined, isJsonMap, type Json } from '../../dsl/util/json.ts'
import { isNotConfigured, skipReasonOf } from '../../dsl/program/skipped-work.ts'

/** Nested steps and their context. A loop has one body per iteration, and `parallel` has one per branch. */
interface Body {
  readonly steps: readonly Step[]
  readonly context: StepContext
}

type Outcome =
  | { readonly kind: 'ended' }
  | { readonly kind: 'entered'; readonly bodies: readonly Body[] }
  | { readonly kind: 'failed'; readonly failure: Failure }

/**
 * Runs steps in order. A step that already has a result is not run again.
 *
 * In runs without `Ports.inTurn`, the order in which parallel branches schedule activities depends on the number of
 * promises between two steps. If a change alters that number, their histories in `test/replay/` fail to replay.
 */
export class Walker {
  readonly #run: Run
  readonly #direction: Direction
  readonly #performer: Performer

  constructor(run: Run, direction: Direction) {
    this.#run = run
    this.#direction = direction
    this.#performer = new Performer(run, direction)
  }

  async walk(steps: readonly Step[], parent: StepContext): Promise<void> {
    for (const step of steps) {
      const pause = this.#run.ports.breathe?.()
      if (pause) await pause
      await this.#step(step, contextOf(step, parent))
    }
  }

  async #step(step: Step, context: StepContext): Promise<void> {
    if (!step.rescue && !step.always) return this.#perform(step, context)
    await this.#withAlways(step, context)
  }

  /** Runs a step and then its `always` steps. Once the step has started, they run regardless of its outcome. */
  async #withAlways(step: Step, context: StepContext): Promise<void> {
    let thrown: unknown
    try {
      await this.#withRescue(step, context)
    } catch (error) {
      const isEnd = error instanceof EndOfRun || error instanceof RunCancelled
      if (!isEnd && !(error instanceof RescueNeeded)) throw error
      thrown = error
    }
    if (step.always && this.#run.memory.begun.has(context.path))
      await this.#always(step.always, context, thrown)
    if (thrown !== undefined) throw thrown
  }

  async #always(steps: readonly Step[], context: StepContext, thrown: unknown): Promise<void> {
    const { outline, ports, report } = this.#run
    const outcome = thrown === undefined ? (this.#resultOf(context)?.status ?? 'done') : outcomeOf(thrown)
    const part = alwaysContext(context, outcome)
    const ending = thrown !== undefined && !(thrown instanceof RescueNeeded)
    const direction = this.#direction.always?.(ending) ?? this.#direction
    const walker = new Walker(this.#run, direction)
    outline.addPart(context.path, 'always', steps, part)
    let status: 'done' | 'failed' = 'done'
    for (const step of steps) {
      try {
        await walker.walk([step], part)
      } catch (error) {
        if (!(error instanceof AlwaysStepFailed)) throw error
        const { path } = contextOf(step, part)
        status = 'failed'
        outline.mark(path, { status, note: error.message, endedMs: ports.now() })
        report(direction.phase)
      }
    }
    outline.mark(part.path, { status })
  }

  /** Runs a step, and then its `rescue` steps if the step or a nested step failed permanently. */
  async #withRescue(step: Step, context: StepContext): Promise<void> {
    if (!step.rescue) return this.#perform(step, context)
    const { memory, outline, ports, report } = this.#run
    const known = this.#resultOf(context)
    const startedMs = known?.startedMs ?? ports.now()
    try {
      return await this.#perform(step, { ...context, rescuer: context.path })
    } catch (error) {
      if (!(error instanceof RescueNeeded) || error.path !== context.path) throw error
    }
    const failure = memory.rescued(context.path)
    if (!failure) throw new Error(`No failure is recorded for the rescue of ${context.path}.`)
    const part = rescueContext(step, context, failure)
    outline.mark(context.path, {
      status: 'running',
      note: `failed, running rescue steps: ${failure.message}`,
    })
    outline.addPart(context.path, 'rescue', step.rescue, part)
    report(this.#direction.phase)
    try {
      await this.walk(step.rescue, part)
    } catch (error) {
      if (!(error instanceof RescueNeeded)) throw error
      outline.mark(part.path, { status: 'failed' })
      this.#leave(step, context)
      throw error
    }
    outline.mark(part.path, { status: 'done' })
    const note = `rescued: ${failure.message}`
    this.#finish(step, context, known ?? { status: 'rescued', note, startedMs, endedMs: ports.now() })
  }

  /** Runs a step without its `rescue` and `always` steps. */
  async #perform(step: Step, context: StepContext): Promise<void> {
    const known = this.#resultOf(context)
    // Walk the nested steps again to restore their outputs and undo steps.
    const goThrough = known?.status === 'rescued' || (hasBody(step) && known?.status === 'done')
    if (known && !goThrough) return this.#recall(step, context, known)
    const startedMs = known?.startedMs ?? this.#run.ports.now()
    const bodies = await this.#performWithBodies(step, context)
    if (!bodies) return
    const note = step.kind === 'call' ? this.#setOutputs(step, context, bodies) : {}
    const result: StepResult = { status: 'done', startedMs, endedMs: this.#run.ports.now(), ...note }
    this.#finish(step, context, known ?? result)
  }

  /** Runs a step and its nested steps. Returns the bodies, or undefined if none were entered. */
  async #performWithBodies(step: Step, context: StepContext): Promise<readonly Body[] | undefined> {
    for (;;) {
      const bodies = await this.#enter(step, context)
      if (!bodies || !hasBody(step)) return undefined
      try {
        await this.#goThrough(step, context, bodies)
        return bodies
      } catch (error) {
        if (leaves(error, context)) this.#leave(step, context, error)
        if (!(error instanceof CallRestarted) || error.path !== context.path) throw error
      }
    }
  }

  /** Unwinds this step because a nested step failed and an enclosing step handles that failure. */
  #leave(step: Step, context: StepContext, error?: unknown): void {
    this.#run.outline.mark(context.path, markLeft(error))
    if (hasBody(step)) this.#direction.ended(step, context, 'failed')
  }

  #resultOf({ path }: StepContext): StepResult | undefined {
    return this.#run.memory.result(path, this.#direction.undo)
  }

  #recall(step: Step, context: StepContext, known: StepResult): void {
    if (known.output !== undefined) this.#setOutput(step, context, known.output)
    this.#show(context, known)
    this.#direction.ended(step, context, known.status)
  }

  /** Attempts a step until it finishes or its bodies are entered. */
  async #enter(step: Step, context: StepContext): Promise<readonly Body[] | undefined> {
    this.#run.ports.reach?.(context.path, () => context.scope.values())
    let failure = this.#direction.openFailure?.(context.path)
    for (;;) {
      const outcome: Outcome = failure ? { kind: 'failed', failure } : await this.#attempt(step, context)
      if (outcome.kind === 'entered') return outcome.bodies
      if (outcome.kind === 'ended') return undefined
      if ((await this.#direction.handleFailure(step, context, outcome.failure)) === 'continue')
        return undefined
      failure = undefined
    }
  }

  async #attempt(step: Step, context: StepContext): Promise<Outcome> {
    const { program, ports, hooks } = this.#run
    let startedMs = ports.now()
    const summary = summaryOf(step, program.actions, context.scope.values())
    try {
      const isWanted = isNeeded(step, context) || needsPolicy(this.#run, step, context)
      const answer = isWanted && this.#direction.collectAnswer?.({ step, context })
      // A question begins when it starts waiting for the early one.
      if (answer && step.always && isQuestion(step)) this.#run.memory.begun.add(context.path)
      if (answer) await answer
      if (!isWanted || isSettled(this.#run, step, context))
        return this.#end(step, context, { status: 'notNeeded', startedMs, endedMs: startedMs })
      const returned =
        (step.kind === 'approve' || step.kind === 'ask') && hooks?.returnHealthy('before', context.path)
      if (returned) await returned
      if (!hasBody(step)) await this.#direction.beforeStep(step, context)
      const preflight = this.#direction.preflight?.(step)
      if (preflight) await preflight
      if (hasBody(step)) {
        this.#begin(step, context, { summary, startedMs })
        return { kind: 'entered', bodies: this.#bodies(step, context) }
      }
      // The run may have been paused for hours before this step.
      startedMs = ports.now()
      this.#begin(step, context, { summary, startedMs })
      this.#run.report(this.#direction.phase)
      if (step.kind === 'notify') return await this.#notify(step, context, summary, startedMs)
      if (step.kind === 'approve' && step.early) {
        this.#direction.askEarly?.({ step, context }, summary, questionOf(this.#run, step, context))
        return { kind: 'ended' }
      }
      const output = await this.#performer.perform(step, context, summary)
      this.#setOutput(step, context, output)
      const result = { ...kept(step, output), ...overrideNote(this.#run.memory.overrides, context.path) }
      this.#finish(step, context, { status: 'done', ...result, startedMs, endedMs: ports.now() })
      const back =
        (step.kind === 'gate' || step.kind === 'wait') && hooks?.returnHealthy('after', context.path)
      if (back) await back
      return { kind: 'ended' }
    } catch (error) {
      if (error instanceof StepFailure)
        return { kind: 'failed', failure: withCause(failureOf(error, context.path, summary), context) }
      if (error instanceof RunCancelled)
        this.#run.outline.mark(context.path, { status: 'pending', note: 'interrupted' })
      throw error
    }
  }

  async #notify(
    step: NotifyStep,
    context: StepContext,
    summary: string,
    startedMs: number,
  ): Promise<Outcome> {
    const { ports } = this.#run
    const notice = noticeOf(step, context.path, summary, context.scope.values())
    const result = notificationStepResult('told' in notice ? notice : await ports.tell(notice))
    return this.#end(step, context, { ...result, startedMs, endedMs: ports.now() })
  }

  #begin(step: Step, { path }: StepContext, view: Pick<StepView, 'summary' | 'startedMs'>): void {
    if (step.always) this.#run.memory.begun.add(path)
    this.#run.outline.mark(path, { status: 'running', ...view })
  }

  #end(step: Step, context: StepContext, result: StepResult): Outcome {
    this.#finish(step, context, result)
    return { kind: 'ended' }
  }

  #finish(step: Step, context: StepContext, result: StepResult): void {
    this.#run.memory.keep(context.path, result, this.#direction.undo)
    this.#show(context, result)
    this.#direction.ended(step, context, result.status)
    this.#run.report(this.#direction.phase)
  }

  #show({ path }: StepContext, result: StepResult): void {
    const { status, output, startedMs, endedMs, skippedBecause } = result
    const shown = skippedBecause ? 'skipped' : isNotConfigured(output) ? 'notNeeded' : status
    const note = [skippedBecause, result.note].filter(Boolean).join('; ')
    this.#run.outline.mark(path, { status: shown, startedMs, endedMs, note })
  }

  #setOutput(step: Step, { scope }: StepContext, output: Json): void {
    if (step.kind === 'set' && isJsonMap(output)) scope.setVariables(output)
    else if (step.kind === 'end') scope.end(asText(output))
    else if (step.id !== undefined) scope.setOutput(step.id, output)
  }

  /** Sets the outputs of a call. They are derived from the called steps' outputs, so the state omits them. */
  #setOutputs(step: CallStep, context: StepContext, [body]: readonly Body[]): { readonly note?: string } {
    const { output, ...note } = outputsOf(step, body?.context ?? context)
    this.#setOutput(step, context, output)
    return note
  }

  #bodies(step: StepWithBody, context: StepContext): readonly Body[] {
    const { steps } = step
    switch (step.kind) {
      case 'steps':
        return [{ steps, context }]
      case 'call': {
        const callee = enteredCallee(step, context, this.#run.locked)
        this.#run.outline.setCallee(context.path, callee, steps)
        return [{ steps, context: callee }]
      }
      case 'parallel':
        return steps.map((one) => ({ steps: [one], context: { ...context, scope: context.scope.copy() } }))
      case 'forEach': {
        const items = orStepFailure(() => loopItems(step, context.scope.values()))
        orStepFailure(() => concurrencyOf(step, context.scope.values()))
        const tooLong = this.#run.ports.unlimited ? undefined : whyTooLong(step, items, context)
        if (tooLong !== undefined) throw refused('too-large', tooLong)
        // Concurrent iterations do not see each other's variables.
        const scopeOf = () => (step.maxParallel === undefined ? context.scope : context.scope.copy())
        const all = iterations(items, step, context, scopeOf)
        this.#run.outline.setIterations(context.path, step.until ? [] : all, steps)
        return all.map((iteration) => ({ steps, context: iteration }))
      }
    }
  }

  async #goThrough(step: StepWithBody, context: StepContext, bodies: readonly Body[]): Promise<void> {
    this.#direction.entered?.(step, context)
    const branches = this.#branches(step, context, bodies)
    if (branches) {
      const mayLeaveOut = bodies.length > fewBodies && !this.#run.ports.unlimited
      let reached: ReadonlySet<string> | undefined
      return branches.fork.run(branches.most, (direction, index, abandoned) => {
        const body = bodies[index]
        if (!body) return undefined
        if (abandoned && mayLeaveOut && !(reached ??= this.#run.memory.reached()).has(body.context.path))
          return undefined
        const start = () => new Walker(this.#run, direction).#bodyUnlessOver(step, context, body)
        const { watch } = this.#run
        return watch ? watch.turns.during({ path: body.context.path, steps: body.steps }, start) : start()
      })
    }
    for (const body of this.#inOrder(step, context, bodies)) {
      const running = this.#bodyUnlessOver(step, context, body)
      if (running) await running
    }
  }

  /** Returns undefined if the step's bodies run sequentially. */
  #branches(step: StepWithBody, { path, scope }: StepContext, { length }: readonly Body[]) {
    if (step.kind !== 'parallel' && step.kind !== 'forEach') return undefined
    const most = step.kind === 'parallel' ? length : concurrencyOf(step, scope.values())
    const fork = most === undefined ? undefined : this.#direction.fork?.(path, length)
    return most === undefined || !fork ? undefined : { most, fork }
  }

  /**
   * Yields each body after the previous one has finished. A loop with `until` stops once the condition is true. If the
   * condition never becomes true, the last step of the last round fails.
   */
  *#inOrder(step: StepWithBody, context: StepContext, bodies: readonly Body[]): Generator<Body> {
    const until = step.kind === 'forEach' ? step.until : undefined
    for (const [index, body] of bodies.entries()) {
      const { path, scope } = body.context
      if (until) {
        this.#run.outline.addPart(context.path, `round ${index + 1}`, body.steps, body.context)
        yield body
        context.scope.addOutputsOf(scope)
        if (scope.ended !== undefined || orElse(() => holds(until, scope.values()), false)) return
      } else if (context.scope.ended === undefined) yield body
      else this.#run.outline.mark(path, { status: 'notNeeded' })
    }
  }

  #bodyUnlessOver(step: StepWithBody, context: StepContext, body: Body): Promise<void> | undefined {
    if (step.kind !== 'forEach' || !this.recall(body.steps, body.context))
      return this.#body(step, context, body)
    this.#bodyEnded(step, context, body)
    return undefined
  }

  async #body(step: StepWithBody, context: StepContext, body: Body): Promise<void> {
    if (step.kind === 'forEach') this.#run.outline.mark(body.context.path, { status: 'running' })
    await this.#steps(body)
    this.#bodyEnded(step, context, body)
  }

  #bodyEnded({ kind }: StepWithBody, { scope }: StepContext, { context: inner }: Body): void {
    if (kind === 'forEach') this.#run.outline.mark(inner.path, { status: 'done' })
    if (kind === 'parallel') scope.addOutputsOf(inner.scope)
  }

  /**
   * Fast path for `walk`. If an iteration or undo finished without a rescue, restores its results and returns true.
   * Otherwise does nothing. Creates no promises, because Temporal captures a stack trace for each promise and every
   * execution walks through all earlier steps.
   */
  recall(steps: readonly Step[], parent: StepContext): boolean {
    const { ports, memory } = this.#run
    if (ports.unlimited || memory.hasFailureIn(parent.path)) return false
    if (!steps.every((step) => this.#isOver(step, contextOf(step, parent)))) return false
    this.#recallAll(steps, parent)
    return true
  }

  #isOver({ always }: Step, context: StepContext): boolean {
    if (!this.#resultOf(context)) return false
    if (!always || !this.#run.memory.begun.has(context.path)) return true
    return always.every((step) => this.#isOver(step, contextOf(step, partContext('always', context))))
  }

  #recallAll(steps: readonly Step[], parent: StepContext): void {
    for (const step of steps) {
      const context = contextOf(step, parent)
      const known = this.#resultOf(context)
      if (!known) throw new Error(`No result is recorded for ${context.path}.`)
      if (hasBody(step) && known.status === 'done') this.#recallBodies(step, context, known)
      else this.#recall(step, context, known)
      if (!step.always || !this.#run.memory.begun.has(context.path)) continue
      const part = alwaysContext(context, known.status)
      this.#run.outline.addPart(context.path, 'always', step.always, part)
      new Walker(this.#run, this.#direction.always?.(false) ?? this.#direction).#recallAll(step.always, part)
      this.#run.outline.mark(part.path, { status: 'done' })
    }
  }

  #recallBodies(step: StepWithBody, context: StepContext, known: StepResult): void {
    const summary = summaryOf(step, this.#run.program.actions, context.scope.values())
    this.#begin(step, context, { summary, startedMs: known.startedMs })
    const bodies = this.#bodies(step, context)
    const recall = (walker: Walker, body: Body | undefined): void => {
      if (!body) return
      walker.#recallAll(body.steps, body.context)
      walker.#bodyEnded(step, context, body)
    }
    this.#direction.entered?.(step, context)
    const branches = this.#branches(step, context, bodies)
    if (branches)
      branches.fork.recall((direction, index) => recall(new Walker(this.#run, direction), bodies[index]))
    else for (const body of this.#inOrder(step, context, bodies)) recall(this, body)
    if (step.kind === 'call') this.#setOutputs(step, context, bodies)
    this.#finish(step, context, known)
  }

  async #steps({ steps, context }: Body): Promise<void> {
    try {
      await this.walk(steps, context)
    } catch (error) {
      if (leaves(error, context)) this.#run.outline.mark(context.path, markLeft(error))
      throw error
    }
  }
}

const isNeeded = ({ if: condition }: Step, { scope }: StepContext): boolean =>
  scope.ended === undefined && (!condition || orStepFailure(() => holds(condition, scope.values())))

const alwaysContext = (context: StepContext, outcome: Json): StepContext => ({
  ...partContext('always', context),
  scope: context.scope.despiteEnd().with('outcome', outcome),
})

/** In loops longer than this, branches that have not started are skipped after a failure. */
const fewBodies = 100

function outcomeOf(error: unknown): Json {
  if (error instanceof EndOfRun) return error.end.kind
  return error instanceof RunCancelled ? 'cancelled' : 'failed'
}

function rescueContext({ onFailure }: Step, context: StepContext, failure: Failure): StepContext {
  const { message, step, summary, kind, code = '' } = failure
  return {
    ...partContext('rescue', context),
    scope: context.scope.with('failure', { message, step, summary, kind, code }),
    rescuing: { onFailure, failure },
  }
}

/** Appends the original failure to the failure of a rescue step. */
function withCause(failure: Failure, { rescuing }: StepContext): Failure {
  if (!rescuing) return failure
  const { summary, message } = rescuing.failure
  return {
    ...failure,
    message: `${failure.message} (This was a rescue step for “${summary}”, which had failed: ${message})`,
  }
}

/** True if the error unwinds this step, to reach an enclosing `rescue` or the next `always` step. */
const leaves = (error: unknown, { path }: StepContext): boolean =>
  error instanceof AlwaysStepFailed || (error instanceof RescueNeeded && error.path !== path)

const markLeft = (error: unknown): Partial<StepView> =>
  error instanceof RescueNeeded && error.inOtherBranch
    ? { status: 'pending', note: 'not finished because a parallel step failed' }
    : { status: 'failed' }

/** Returns only the parts of a result that are needed later, because every continue-as-new copies the run's state. */
const kept = (step: LeafStep, output: Json): Pick<StepResult, 'output' | 'note' | 'skippedBecause'> => {
  if (isQuestion(step)) return { output, note: answeredBy(step, output) }
  return {
    ...((step.kind === 'set' || step.kind === 'end' || step.id !== undefined) && { output }),
    ...(step.kind === 'uses' && defined({ skippedBecause: skipReasonOf(output) })),
  }
}
