import { setTimeout as sleep } from 'node:timers/promises'
import { outageIn } from '../../../dsl/util/outage.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../../common/failure.ts'
import type { Progress } from '../action/action.ts'
import { whyOf } from '../action/record.ts'

export interface OutageWait {
  readonly waitMs: number
  readonly signal: AbortSignal
  /** Called after each failed try. */
  readonly onProgress: (progress: Progress) => void
}

/**
 * Repeats `work` while it fails because the audit log is unavailable. The last try starts after `waitMs`, so a shorter
 * outage never causes a failure. Throws the error of that try, any other error, or an abort error.
 */
export async function outlastOutage<Value>(
  work: (isRetry: boolean) => Promise<Value>,
  { waitMs, signal, onProgress }: OutageWait,
): Promise<Value> {
  let endMs: number | undefined
  for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, 2000)) {
    const isLast = endMs !== undefined && performance.now() >= endMs
    try {
      return await work(endMs !== undefined)
    } catch (error) {
      const outage = outageIn(error)
      if (outage === undefined || isLast) throw error
      endMs ??= performance.now() + waitMs
      onProgress(waitingProgress(outage.message))
    }
    await sleep(pauseMs, undefined, { signal })
  }
}

export const waitingProgress = (auditOutage = 'It is not responding.'): Progress => ({
  text: 'waiting for the audit log',
  auditOutage,
})

export const outageAdvice = 'Restore write access to the audit log, then retry'

/** Returns the failure of a step that had to stop because of the audit log. `touched`: it may have made changes. */
export function auditOutageFailure(
  name: string,
  cause: unknown,
  touched: boolean,
): ActionError | UnknownOutcomeError {
  const why = whyOf(cause)
  return touched
    ? new UnknownOutcomeError(
        `${name} was interrupted, and may have partly taken effect. ${why}. ${outageAdvice}; the retry will detect its changes.`,
      )
    : new ActionError(`${name} did not run. ${why}. ${outageAdvice}.`)
}

/** Replaces a refusal, which would state that nothing was changed, if an earlier pass had begun to make changes. */
export const refusedMidway = (name: string, { code }: RefusedError): UnknownOutcomeError =>
  new UnknownOutcomeError(
    `${name} was interrupted by an outage of the audit log, and may have partly taken effect. It did not continue, because the check "${code}" no longer passes. Retry the step to repeat the check and see its reason.`,
  )

export const cancelledFailure = (name: string): RefusedError =>
  new RefusedError(`${name} did not run, because the run was cancelled while it waited for the audit log.`, {
    code: 'cancelled',
  })
