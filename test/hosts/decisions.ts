import { ApplicationFailure, WorkflowFailedError } from '@temporalio/client'
import { decide as send } from '../../client/decide.ts'
import type { StepView, Waiting } from '../../workflows/contract/ports.ts'
import { growingHistory } from '../support/growing.ts'
import { runPatienceMs, until } from '../support/until.ts'
import { type Started, statusOf } from '../support/world.ts'

const ended: ReadonlySet<string> = new Set(['done', 'failed', 'rolledBack', 'aborted', 'cancelled'])

const slowSteps = (steps: readonly StepView[]): string =>
  steps
    .flatMap(({ step, status, startedMs = Date.now(), endedMs = Date.now() }) =>
      endedMs - startedMs > 3000 ? `${step} (${status}, ${endedMs - startedMs} ms)` : [],
    )
    .join(', ')

/** Waits until a run needs a decision and returns the details. Throws if the run finishes first. */
export async function waitingOf(run: Started, timeoutMs = runPatienceMs): Promise<Waiting> {
  let waiting: Waiting | undefined
  let steps: readonly StepView[] = []
  const isWaiting = async (): Promise<boolean> => {
    const { view } = await statusOf(run)
    ;({ waiting, steps } = view)
    if (ended.has(view.phase)) throw await failureOf(run.handle)
    return waiting !== undefined
  }
  await until(() => `the run to wait for a person. Its slow steps: ${slowSteps(steps)}`, isWaiting, timeoutMs)
  if (waiting === undefined) throw new Error('The run no longer waits.')
  return waiting
}

/** Waits until a run asks for an approval, approves it, and returns the question. */
export async function approve(run: Started): Promise<string> {
  const { approval, failure, ask } = await waitingOf(run)
  if (approval === undefined) throw new Error(`The run waits, but not for an approval: ${failure.message}`)
  const argument = { by: 'ada', comment: 'go on', ...(ask !== undefined && { ask }) }
  if (run.asOwner) await send(run.asOwner, run.id, 'approve', argument)
  else await run.handle.executeUpdate('approve', { args: [argument] })
  return approval.message
}

/**
 * Waits until a step has started. `step` is its path in `status`, such as `members[etcd-1]/stop`, or a suffix of it.
 */
export async function begun(run: Started, step: string, timeoutMs = runPatienceMs): Promise<void> {
  for await (const events of growingHistory(run.handle, timeoutMs)) {
    // The status changes only when a workflow task completes.
    if (!events.some((event) => event.workflowTaskCompletedEventAttributes)) continue
    const { view } = await statusOf(run)
    if (view.waiting !== undefined)
      throw new Error(`The run waits before ${step}: ${view.waiting.failure.message}`)
    if (view.steps.some((each) => each.step.endsWith(step) && each.status !== 'pending')) return
  }
  throw new Error(`The run ended before the step ${step}: ${await failureMessage(run)}`)
}

/**
 * Waits until a run fails, is rolled back or is aborted, and returns the cause. Throws if it succeeds or needs a
 * decision.
 */
export async function failureOf(run: { result(): Promise<unknown> }): Promise<ApplicationFailure> {
  const error = await run.result().then(
    (result) => new Error(`The run succeeded: ${JSON.stringify(result)}`),
    (reason: unknown) => reason,
  )
  if (error instanceof WorkflowFailedError && error.cause instanceof ApplicationFailure) return error.cause
  throw error
}

/** Returns the message of `failureOf`. */
export const failureMessage = async (run: Started): Promise<string> => (await failureOf(run)).message

export async function decide(
  run: Started,
  decision: 'retry' | 'rollback' | 'skip' | 'abort',
  reason = '',
): Promise<unknown> {
  const { ask } = (await statusOf(run)).view.waiting ?? {}
  return run.handle.executeUpdate(decision, { args: [{ by: 'ada', reason, ask }] })
}
