import { ActivityFailure } from '@temporalio/common'
import { proxyActivities, upsertMemo } from '@temporalio/workflow'
import { lockLabel } from '../../dsl/program/lock.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { BorrowRequest, LockHolder, LockMemo } from '../contract/lock.ts'
import { failure } from './end-failure.ts'
import type { RunSession } from './run-session.ts'

type Activities = { readonly 'quorate.borrow': (request: BorrowRequest) => Promise<void> }

const { 'quorate.borrow': ask } = proxyActivities<Activities>({
  summary: 'hand over the lock of the waiting run',
  startToCloseTimeout: '90s',
  retry: { initialInterval: '300ms', maximumAttempts: 4 },
})

/** Asks a waiting run for its locks, and returns its memo. Fails the run if that is refused. */
export async function borrowFrom(holder: LockHolder, { identity, startedBy }: RunSession): Promise<LockMemo> {
  const { run, key, runbook, by, sinceMs } = holder
  try {
    await ask({ op: 'ask', run: identity, ...startedBy, lender: { run, key } })
    return { run, key, runbook, by, sinceMs }
  } catch (error) {
    if (!(error instanceof ActivityFailure)) throw error
    const why = `Run ${run} keeps its lock on ${lockLabel(holder)}. ${messageOf(error.cause)} Nothing was changed.`
    throw failure('ClusterLocked', why, { holder })
  }
}

/** Waits until the lender has taken its locks back, so that it accepts a decision as soon as this run has ended. */
export async function giveBack(lender: LockMemo, { identity, startedBy }: RunSession, outcome: string) {
  upsertMemo({ returned: outcome })
  await ask({ op: 'return', run: identity, ...startedBy, lender }).catch((error: unknown) => {
    if (!(error instanceof ActivityFailure)) throw error
  })
}
