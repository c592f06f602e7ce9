import { covers, type Harm, harmIn, harmText, isAtLeast } from '../../../dsl/program/harm.ts'
import type { ActionRequest, RunApprovals } from '../../../workflows/contract/ports.ts'
import { RefusedError } from '../../common/failure.ts'
import type { Action, ActionContext, PreparedAction } from '../action/action.ts'

type ReadApprovals = (needed: Harm) => Promise<RunApprovals | undefined>

export interface HarmfulCall {
  readonly action: Pick<Action, 'name' | 'effect'>
  readonly prepared: PreparedAction
  readonly request: Pick<ActionRequest, 'run' | 'approvals' | 'approved'>
}

/**
 * Returns a call's impact (such as an outage), as declared by the action or implied by its effect. Undefined for a
 * read.
 */
export function harmOf({ action: { effect }, prepared, request }: HarmfulCall): Harm | undefined {
  if (effect === 'read') return undefined
  const { harm, disrupts } = prepared
  const isOutage =
    disrupts && ('pauses' in disrupts ? disrupts.pauses.outage : 'host' in disrupts && disrupts.alone)
  const kind = isOutage ? 'outage' : effect === 'disrupt' ? 'disruption' : 'change'
  return harmIn({ cluster: request.run.cluster ?? '', kind, ...harm })
}

/**
 * Throws `RefusedError` if the call needs an approval that the run lacks. The error describes the call's impact, so
 * that the run can request approval for it.
 */
export async function requireApproval(
  call: HarmfulCall,
  read: ReadApprovals = async () => call.request.approvals,
): Promise<void> {
  const needs = harmOf(call)
  const approvals = needs && (await read(needs))
  if (!needs || !approvals || !isAtLeast(needs.kind, approvals.from)) return
  if (approvals.given.some((approved) => covers(approved, needs))) return
  const message = `${call.action.name} requires approval for ${harmText(needs)}. Nothing was changed.`
  throw new RefusedError(message, { code: 'approval-missing', needs })
}

/** Throws `RefusedError` if the call would give up writes that exist nowhere else, and nobody has approved that. */
export async function requireLossApproval(
  { prepared, request }: HarmfulCall,
  context: ActionContext,
  read: ReadApprovals = async () => request.approvals,
): Promise<void> {
  const writes = await prepared.givesUp?.(context)
  if (!writes) return
  const needs: Harm = { cluster: request.run.cluster ?? '', kind: 'data-loss', source: writes.source }
  const given = (await read(needs))?.given ?? request.approved ?? []
  if (!given.some((approved) => covers(approved, needs)))
    throw new RefusedError(writes.why, { code: 'own-writes', needs })
}
