import { setTimeout as sleep } from 'node:timers/promises'
import { overrideRisk } from '../../dsl/policy/guards.ts'
import type { ActionContext } from '../engine/action/action.ts'
import { RefusedError } from '../common/failure.ts'
import type { Refusal } from '../engine/action/kind.ts'

interface Check {
  /** The refused action, for the message: `etcd-1 on h1 was not taken out of service`. */
  readonly what: string
  readonly refusals: readonly Refusal[]
}

/** Repeats a check that refuses after 2 s, because a member on a busy disk may answer late once. */
export async function checkTwice(
  context: ActionContext,
  check: () => Promise<Check>,
): Promise<readonly Refusal[]> {
  if ((await check()).refusals.length === 0) return []
  await sleep(retryMs, undefined, { signal: context.signal })
  return applyOverrides(context, await check())
}

const retryMs = 2000

/** Throws the first refusal that nobody has overridden. Returns the refusals if all are overridden. */
function applyOverrides({ overrides = [] }: ActionContext, { what, refusals }: Check): readonly Refusal[] {
  const remaining = refusals.find(
    ({ guard }) => overrideRisk(guard) === undefined || !overrides.some((one) => one.guard === guard),
  )
  if (remaining) throw new RefusedError(`${what}: ${remaining.why}`, { guard: remaining.guard })
  return refusals
}
