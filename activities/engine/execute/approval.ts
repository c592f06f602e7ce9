import { covers, type Harm, harmIn, harmText, isAtLeast } from '../../../dsl/program/harm.ts'
import type { ActionRequest, RunApprovals } from '../../../workflows/contract/ports.ts'
import { RefusedError } from '../../common/failure.ts'
import type { Action, PreparedAction } from '../action/action.ts'

interface HarmfulCall {
  readonly action: Pick<Action, 'name' | 'effect'>
  readonly prepared: PreparedAction
  readonly request: Pick<ActionRequest, 'run' | 'approvals'>
}

/** The harm of a call: the one that its action declares, else the one of its effect. Undefined for a read. */
export function harmOf({ action: { effect }, prepared, request }: HarmfulCall): Harm | undefined {
  if (effect === 'read') return undefined
  const { harm, disrupts } = prepared
  const isOutage =
    disrupts && ('pauses' in disrupts ? disrupts.pauses.outage : 'host' in disrupts && disrupts.alone)
  const kind = isOutage ? 'outage' : effect === 'disrupt' ? 'disruption' : 'change'
  return harmIn({ cluster: request.run.cluster ?? '', kind, ...harm })
}

/** Throws `RefusedError` with the harm if the call needs an approval that its run lacks. The run then asks for it. */
export async function requireApproval(
  call: HarmfulCall,
  read: (needed: Harm) => Promise<RunApprovals | undefined> = async () => call.request.approvals,
): Promise<void> {
  const needs = harmOf(call)
  const approvals = needs && (await read(needs))
  if (!needs || !approvals || !isAtLeast(needs.kind, approvals.from)) return
  if (approvals.given.some((approved) => covers(approved, needs))) return
  throw new RefusedError(`${call.action.name} needs an approval of ${harmText(needs)}. Nothing was done.`, {
    code: 'approval-missing',
    needs,
  })
}
