import { createHash } from 'node:crypto'
import { type Client, WorkflowNotFoundError } from '@temporalio/client'
import { InputError } from '../../activities/common/failure.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import type { Plan } from '../../workflows/contract/plan.ts'
import type { LoadedRun, PlanPin } from '../../workflows/contract/run-api.ts'
import type { Loaded } from './load.ts'

/** Returns the pin of the plan with this workflow ID. Throws `InputError` unless it is a plan of the same run. */
export async function readPlanPin(
  client: Client,
  id: string,
  { hash, inputs, inventory = {} }: Loaded,
): Promise<PlanPin> {
  const refused = (why: string) =>
    new InputError(`The plan "${id}" ${why}. Make a new plan. Nothing was touched.`)
  const handle = client.workflow.getHandle<() => Promise<Plan>>(id)
  const { type, status } = await handle.describe().catch((error: unknown) => {
    throw error instanceof WorkflowNotFoundError ? refused('does not exist') : error
  })
  if (type !== 'quoratePlan' || status.name !== 'COMPLETED') throw refused('is not a finished plan')
  const plan = await handle.result()
  if (plan.hash !== hash) throw refused('was made for another runbook, or another version of it')
  if (canonicalText(plan.inputs) !== canonicalText(inputs)) throw refused('was made for other inputs')
  if (canonicalText(plan.inventory ?? {}) !== canonicalText(inventory))
    throw refused('read other values from the inventory than it has now')
  if (plan.verdict.kind === 'refused')
    throw refused(`says that the run would be refused: ${plan.verdict.why.replace(/\.$/, '')}`)
  const { fingerprint, lock } = plan
  return {
    sha256: createHash('sha256').update(canonicalText(plan)).digest('hex'),
    ...(fingerprint && { fingerprint }),
    ...(lock && { lock: lock.digest }),
  }
}

/** Throws `InputError` if a run without a cluster would act on other hosts than its plan, as after a change of labels. */
export function requireSameLock(pin: PlanPin, { lock }: Pick<LoadedRun, 'lock'>): void {
  if (pin.lock === lock?.digest) return
  throw new InputError(
    'The hosts or the inputs of the run are not as they were planned, because the inventory has changed. Nothing was touched. Make a new plan (`quorate plan`) and check what is different.',
  )
}
