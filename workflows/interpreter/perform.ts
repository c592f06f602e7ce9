import { holds, narrow, render } from '../../dsl/expression/expression.ts'
import type {
  AssertStep,
  GateStep,
  NotifyStep,
  PinnedAction,
  QuestionStep,
  RetrySpec,
  Step,
  Template,
  UsesStep,
  WaitStep,
} from '../../dsl/program/program.ts'
import { refuseAfterRemedy } from './after-remedy.ts'
import { approvalOf } from './approval.ts'
import { problemsText, renderText } from './summary.ts'
import { orStepFailure, refused, StepFailure } from './failure.ts'
import { callWithOverrides } from './override.ts'
import type { StepContext } from './step-context.ts'
import { getApproval } from './harm-approval.ts'
import type { ActionCall, Approval, GateCall } from '../contract/ports.ts'
import { type Direction, isEffect, type Run, type StepWithBody } from './run.ts'
import { reachable, waitMsOf } from './wait.ts'
import { findOpening, waitedTimeOf } from '../../dsl/expression/waited-time.ts'
import { defined, type Json, mapValues, own, type Values } from '../../dsl/util/json.ts'
import { auditOutageCode } from '../../dsl/util/outage.ts'

export type LeafStep = Exclude<Step, StepWithBody | NotifyStep>

const once: RetrySpec = { attempts: 1, intervalMs: 0, backoff: 1 }

/** Runs individual steps, including their automatic retries. */
export class Performer {
  readonly #run: Run
  readonly #direction: Direction

  constructor(run: Run, direction: Direction) {
    this.#run = run
    this.#direction = direction
  }

  async perform(step: LeafStep, context: StepContext, summary: string): Promise<Json> {
    switch (step.kind) {
      case 'uses': {
        const retry = step.retry ?? this.#action(step.uses).retry
        const call = this.#callOf(step, step.uses, context, summary)
        const run = this.#run
        if (isEffect(run.program, step)) refuseAfterRemedy(run, call)
        const act = () => this.#call(step, context, call, retry)
        const output =
          run.watch && isEffect(run.program, step)
            ? run.watch.around({ run, direction: this.#direction, step, context, call }, act)
            : act()
        return step.failsOnProblems ? withoutProblems(step, context, await output) : output
      }
      case 'gate':
        return this.#gate(step, context, summary)
      case 'assert':
        return assertAll(step, context)
      case 'end':
        return renderText(step.message, context.scope.values())
      case 'set':
        return orStepFailure(() => rendered(step.set, context))
      case 'approve':
      case 'manual':
      case 'ask':
        return this.#ask(step, context, summary)
      case 'wait':
        return performWait(this.#run, this.#direction, step, { ...context, summary })
    }
  }

  async #ask(step: QuestionStep, context: StepContext, summary: string): Promise<Json> {
    const { memory, ports } = this.#run
    const approval = orStepFailure(() => approvalOf(step, context.scope.values(), ports.now()))
    // The operator may start the manual work as soon as they read the question.
    if (step.kind === 'manual') memory.keepTried(context.path, 'unknown')
    const ask = (asked: Approval) => this.#direction.ask({ step, context }, summary, asked)
    // Replay of older runs depends on the number of promises between two steps.
    const hasData = step.kind === 'approve' && (step.covers ?? step.inAdvance)
    const { by, reason, value } = await (hasData
      ? getApproval(this.#run, step, context, approval, ask)
      : ask(approval))
    return { ...defined({ answer: value }), by, comment: reason, at: new Date(ports.now()).toISOString() }
  }

  async #gate(step: GateStep, context: StepContext, summary: string): Promise<Json> {
    const call = { ...this.#callOf(step, step.gate, context, summary), gate: gateOf(step, context) }
    try {
      return await this.#call(step, context, call, step.retry ?? once)
    } catch (error) {
      if (!(error instanceof StepFailure) || !step.else) throw error
      const message = `${renderText(step.else, context.scope.values())} (${error.message})`
      throw new StepFailure(error.kind, message, { code: error.code })
    }
  }

  /**
   * Retries failures but not refusals, because the same guard or check would refuse again. A step that gave up on the
   * audit log has already waited.
   */
  async #call(step: Step, context: StepContext, call: ActionCall, retry: RetrySpec): Promise<Json> {
    let waitMs = retry.intervalMs
    for (let attempt = 1; ; attempt++) {
      try {
        return await callWithOverrides({ run: this.#run, direction: this.#direction, step, context, call })
      } catch (error) {
        if (!(error instanceof StepFailure) || error.kind === 'refused') throw error
        if (isEffect(this.#run.program, step)) this.#run.memory.keepTried(call.step, error.kind)
        if (attempt >= retry.attempts || error.code === auditOutageCode) throw error
        await this.#waitForRetry(call, waitMs, `attempt ${attempt + 1} of ${retry.attempts}`, error.message)
        waitMs *= retry.backoff
      }
    }
  }

  async #waitForRetry(call: ActionCall, waitMs: number, next: string, failure: string): Promise<void> {
    this.#run.outline.mark(call.step, { note: `retrying (${next}): ${failure}` })
    this.#run.report(this.#direction.phase)
    await this.#run.ports.sleep(waitMs, `${call.summary}: ${next}`, this.#direction.ignoresCancel)
  }

  #callOf(step: UsesStep | GateStep, action: string, context: StepContext, summary: string): ActionCall {
    return {
      action,
      summary,
      step: context.path,
      ...defined({ job: own(this.#run.memory.jobs ?? {}, context.path) }),
      with: orStepFailure(() => rendered(step.with, context)),
      timeoutMs:
        (step.kind === 'uses' ? timeoutOf(step, context) : undefined) ??
        step.timeoutMs ??
        this.#action(action).timeoutMs,
      undo: this.#direction.undo,
      quorum: context.quorum,
      ...(this.#direction.ignoresCancel ? { ignoresCancel: true } : {}),
    }
  }

  #action(name: string): PinnedAction {
    const action = this.#run.program.actions[name]
    if (!action)
      throw new StepFailure('failed', `the program does not define action "${name}"; recompile the runbook`)
    return action
  }
}

function rendered(templates: Readonly<Record<string, Template>>, { scope }: StepContext): Values {
  const values = scope.values()
  return mapValues(templates, (template) => render(template, values))
}

function withoutProblems(step: UsesStep, { scope }: StepContext, output: Json): Json {
  const message = problemsText(step, output, scope.values())
  if (message !== undefined) throw refused('problems', message)
  return output
}

function assertAll(step: AssertStep, { scope }: StepContext): Json {
  const broken = step.assert.find(({ that }) => !orStepFailure(() => holds(that, scope.values())))
  if (broken) throw refused('assertion', renderText(broken.else, scope.values()))
  return null
}

function timeoutOf({ timeout }: Step, { scope }: StepContext): number | undefined {
  if (timeout === undefined) return undefined
  const ms = orStepFailure(() => render(timeout, scope.values()))
  if (typeof ms === 'number' && ms >= 100) return ms
  throw new StepFailure('failed', `"timeout" must be a duration of at least 100ms, not ${JSON.stringify(ms)}`)
}

function gateOf(step: GateStep, context: StepContext): GateCall {
  const { scope } = context
  const stableMs = orStepFailure(() => render(step.stableMs, scope.values()))
  if (typeof stableMs !== 'number' || !(stableMs >= 0))
    throw new StepFailure('failed', `"stable" must be a duration, not ${JSON.stringify(stableMs)}`)
  const { until, everyMs } = step
  const timeoutMs = timeoutOf(step, context) ?? step.gateTimeoutMs
  const read = orStepFailure(() => narrow(until, scope.values()))
  return { until, scope: read, everyMs, stableMs, timeoutMs }
}

/** Runs a `wait` step. */
async function performWait(
  { ports, outline, report }: Run,
  { phase, ignoresCancel }: Direction,
  step: WaitStep,
  { path, scope, summary }: StepContext & { readonly summary: string },
): Promise<null> {
  const sleep = (ms: number): Promise<void> => {
    outline.mark(path, { untilMs: ports.now() + ms })
    report(phase)
    return ports.sleep(ms, summary, ignoresCancel)
  }
  const { time } = step
  if (time === undefined) {
    await sleep(orStepFailure(() => waitMsOf(step, scope.values())))
    return null
  }
  const waited = orStepFailure(() => waitedTimeOf(time, scope.values()))
  // If no worker was running while the window was open, wait for the next window.
  for (;;) {
    const request = { ...waited, nowMs: ports.now() }
    const found = (await ports.findOpening?.(request, summary, ignoresCancel)) ?? findOpening(request)
    const { fromMs, toMs = Infinity } = reachable(found, request.nowMs)
    if (fromMs > ports.now()) await sleep(fromMs - ports.now())
    if (ports.now() < toMs) return null
  }
}
