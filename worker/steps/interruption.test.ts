import { expect, test } from '@jest/globals'
import { CancelledFailure } from '@temporalio/common'
import { isShutdown, withExplainedReason } from './interruption.ts'

test.each(['NOT_FOUND', 'TIMED_OUT', 'CANCELLED', 'WORKER_SHUTDOWN', 'PAUSED', 'RESET'])(
  '%s becomes a sentence, and stays a cancellation',
  (name) => {
    const activity = new AbortController()
    const early = withExplainedReason(activity.signal)
    activity.abort(new CancelledFailure(name))
    for (const { reason } of [early, withExplainedReason(activity.signal)]) {
      expect(reason).toBeInstanceOf(CancelledFailure)
      expect(reason).toMatchObject({ message: expect.stringMatching(/^[A-Z][a-z]+ .*\.$/) })
      expect(isShutdown(reason)).toBe(name === 'WORKER_SHUTDOWN')
    }
    expect(isShutdown(activity.signal.reason)).toBe(name === 'WORKER_SHUTDOWN')
  },
)
