import { setTimeout as sleep } from 'node:timers/promises'
import { type MemberStatus, observedNow } from '../../dsl/inventory/member-status.ts'
import { overrideRisk } from '../../dsl/policy/guards.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { RefusedError } from '../common/failure.ts'
import type { Refusal } from '../engine/action/kind.ts'

interface Check {
  /** Describes the refused action in the error message: `etcd-1 on h1 was not taken out of service`. */
  readonly what: string
  readonly refusals: readonly Refusal[]
  /** The members on which the refusals are based. */
  readonly members: readonly MemberStatus[]
}

/**
 * Runs a check. After a refusal, waits 2 s and retries once, because a member with a busy disk may be slow to
 * respond.
 */
export async function checkTwice(
  context: ActionContext,
  check: () => Promise<Check>,
): Promise<readonly Refusal[]> {
  if ((await check()).refusals.length === 0) return []
  await sleep(retryMs, undefined, { signal: context.signal })
  return applyOverrides(context, await check())
}

const retryMs = 2000

/** Throws the first refusal that has not been overridden. If there is none, returns the overridden refusals. */
function applyOverrides(
  { overrides = [] }: ActionContext,
  { what, refusals, members }: Check,
): readonly Refusal[] {
  const remaining = refusals.find(
    ({ guard }) => overrideRisk(guard) === undefined || !overrides.some((one) => one.guard === guard),
  )
  if (remaining)
    throw new RefusedError(`${what}: ${remaining.why}`, {
      guard: remaining.guard,
      sight: observedNow(members),
    })
  return refusals
}
