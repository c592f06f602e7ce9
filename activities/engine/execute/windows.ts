import { hostsNamedBy } from '../../../dsl/inventory/lock-rules.ts'
import { isAtLeast } from '../../../dsl/program/harm.ts'
import { subjectNames } from '../../../dsl/program/subject-names.ts'
import { own } from '../../../dsl/util/json.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import { RefusedError } from '../../common/failure.ts'
import type { ActionContext } from '../action/action.ts'
import type { Refusal } from '../action/kind.ts'
import { type HarmfulCall, harmOf } from './approval.ts'
import { observeStanding, targetMember } from './standing.ts'

/** Returns why the policy's windows and freezes allow no disruption of these hosts or of the run's cluster now. */
export type WhyClosed = (hosts: readonly string[]) => Promise<string | undefined>

/**
 * Throws `RefusedError` if a step must wait for a maintenance window. Returns the refusal if emergency access has
 * overridden it. `overridden` has the refusals of the cluster's guards, which have run before.
 */
export async function guardWindow(
  call: HarmfulCall & { readonly request: ActionRequest },
  context: ActionContext,
  whyClosed: WhyClosed | undefined,
  overridden: readonly Refusal[],
): Promise<readonly Refusal[]> {
  const { request } = call
  const harm = harmOf(call)
  const isExempt =
    request.undo || request.ignoresCancel || request.quorum === 'lost' || request.windows?.isRepair
  // An earlier attempt may be halfway through.
  if (!harm || !isAtLeast(harm.kind, 'disruption') || isExempt || context.isRepeated) return []
  const why = await whyClosed?.(hostsNamedBy(request.with))
  if (why === undefined || (await cannotWait(call, context, overridden))) return []
  if (request.overrides?.some(({ guard }) => guard === 'window')) return [{ guard: 'window', why }]
  throw new RefusedError(why, { guard: 'window' })
}

/** True if the step finishes the work on a member or host, or concerns something that is already unhealthy. */
async function cannotWait(
  { prepared, request }: HarmfulCall & { readonly request: ActionRequest },
  context: ActionContext,
  overridden: readonly Refusal[],
): Promise<boolean> {
  const { members = {}, leftOut = [] } = own(context.inventory.clusters, request.run.cluster ?? '') ?? {}
  const target = targetMember(prepared, context)
  const names = target === undefined ? subjectNames(request.with) : [target, own(members, target) ?? '']
  if (names.some((name) => request.windows?.continues?.includes(name) || leftOut.includes(name))) return true
  const ill = (await observeStanding(context)).members.filter(({ healthy }) => !healthy)
  // The guards have just accepted the other members, unless someone has overridden them.
  const isAboutAll = overridden.length > 0 || prepared.disrupts === undefined
  return ill.some(({ name }) => isAboutAll || name === target)
}
