import { ActivityFailure } from '@temporalio/common'
import {
  ActivityCancellationType,
  CancellationScope,
  isCancellation,
  scheduleActivity,
} from '@temporalio/workflow'
import { auditWaitMs } from '../../dsl/util/outage.ts'
import type { Assessment, MembersSeen } from '../../dsl/inventory/seen-members.ts'
import type { AssessRequest, StandingRequest, WindowRequest } from '../contract/change-process.ts'
import { StepFailure } from '../interpreter/failure.ts'
import { actionErrorTypes, stepFailure } from './activity-failure.ts'
import { rowText } from './announce.ts'
import { memoOf } from './run-memo.ts'

/** The activities behind hooks, maintenance windows and freezes. None of them changes anything. */

/** A closed window refuses neither an emergency, which asks, nor a fleet that is under way, which pauses. */
export function waitsAtStart(): boolean {
  const { override = [], fleetHasBegun } = memoOf()
  return fleetHasBegun ?? [override].flat().includes('window')
}

const retry = {
  initialInterval: 200,
  maximumInterval: 10_000,
  maximumAttempts: 10,
  nonRetryableErrorTypes: actionErrorTypes,
}

/** Throws `StepFailure`. Whatever went wrong, the step itself has not begun. */
async function check<Result>(
  name: string,
  input: object,
  summary: string,
  heartbeatTimeout: number,
): Promise<Result> {
  try {
    return await scheduleActivity<Result>(name, [input], {
      summary: rowText(summary),
      startToCloseTimeout: auditWaitMs + 60 * 60_000,
      heartbeatTimeout,
      retry,
    })
  } catch (error) {
    if (!(error instanceof ActivityFailure) || isCancellation(error)) throw error
    const failure = stepFailure(error, true)
    throw new StepFailure('refused', failure.message, failure)
  }
}

export const runAssessment = (asked: AssessRequest, heartbeatMs: number) =>
  check<Assessment | null>(
    'quorate.assess',
    asked,
    `check before the hooks: ${asked.request.summary}`,
    heartbeatMs,
  )

export const runStanding = (request: StandingRequest, heartbeatMs: number) =>
  check<MembersSeen>('quorate.standing', request, 'check which members are healthy', heartbeatMs)

/** Starts to watch a closed window. `isOver` becomes true when the step should be tried again. */
export function watchWindow(request: WindowRequest, heartbeatTimeout: number) {
  const scope = new CancellationScope()
  const watch = { isOver: false, stop: () => scope.cancel() }
  const finish = () => void (watch.isOver = true)
  scope
    .run(() =>
      scheduleActivity('quorate.window', [request], {
        summary: 'wait until changes are allowed',
        startToCloseTimeout: '3650d',
        heartbeatTimeout,
        cancellationType: ActivityCancellationType.TRY_CANCEL,
        retry: { maximumInterval: 10_000 },
      }),
    )
    .then(finish, finish)
  return watch
}
