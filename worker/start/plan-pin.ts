import type { Client } from '@temporalio/client'
import { InputError } from '../../activities/common/failure.ts'
import { digestOf } from '../../audit/record/chain.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import type { LoadedRun, PlanPin } from '../../workflows/contract/run-api.ts'
import { describeWorkflow } from '../locks/describe.ts'
import type { Loaded } from './load.ts'

/** Returns the pin of the plan with this workflow ID. Throws `InputError` if the plan does not match this run. */
export async function readPlanPin(
  client: Client,
  id: string,
  { hash, inputs, inventory = {} }: Loaded,
): Promise<PlanPin> {
  const refused = (why: string) =>
    new InputError(`The plan "${id}" ${why}. Create a new plan. Nothing was changed.`)
  const found = await describeWorkflow(client, id)
  if (found === undefined) throw refused('does not exist')
  if (found.type !== 'quoratePlan' || found.status.name !== 'COMPLETED')
    throw refused('is not a finished plan')
  const plan = await client.workflow.getHandle<() => Promise<Plan>>(id).result()
  if (plan.hash !== hash) throw refused('was created for a different runbook or runbook version')
  if (canonicalText(plan.inputs) !== canonicalText(inputs)) throw refused('was created with different inputs')
  if (canonicalText(plan.inventory ?? {}) !== canonicalText(inventory))
    throw refused('is based on inventory values that have since changed')
  if (plan.verdict.kind === 'refused')
    throw refused(`predicts that the run would be refused: ${plan.verdict.why.replace(/\.$/, '')}`)
  const { fingerprint, lock } = plan
  return {
    sha256: digestOf(plan),
    ...(fingerprint && { fingerprint }),
    ...(lock && { lock: lock.digest }),
  }
}

/**
 * Throws `InputError` if a run without a cluster would act on different hosts than planned, e.g. after a label change.
 */
export function requireSameLock(pin: PlanPin, { lock }: Pick<LoadedRun, 'lock'>): void {
  if (pin.lock === lock?.digest) return
  throw new InputError(
    'The inventory no longer matches the plan, so the run would use different hosts or inputs. Nothing was changed. Create a new plan (`quorate plan`) and review the differences.',
  )
}
