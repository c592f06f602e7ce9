import { clusterOf } from '../../audit/record/from-run.ts'
import { actionOf, findUnavailableStep, whyActionUnavailable } from '../../dsl/inventory/availability.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { hostInputs } from '../../dsl/inventory/lock-rules.ts'
import type { Catalogue } from '../../dsl/program/action-spec.ts'
import type { Step } from '../../dsl/program/program.ts'
import { own } from '../../dsl/util/json.ts'
import type { StartRefusal } from '../../workflows/contract/run-api.ts'
import { eachStepAtStart, type RunAtStart } from './each-step-at-start.ts'
import { knownTexts } from './named-inputs.ts'

/** Refuses a run whose actions need access that its cluster, or a host that is already known, does not give. */
export async function findUnavailable(
  run: RunAtStart,
  catalogue: Catalogue,
  inventory: Inventory,
): Promise<StartRefusal | undefined> {
  const cluster = clusterOf({ program: run.program, inputs: run.given.inputs })
  const refusal = (step: Step, why: string) =>
    ({
      step: step.key,
      summary: 'check that the runbook is available',
      code: 'not-available',
      why,
    }) as const
  const found = findUnavailableStep(run.program, catalogue, own(inventory.clusters, cluster ?? ''))
  if (found) return refusal(found.step, found.why)
  if (!Object.values(inventory.hosts).some(({ ssh }) => ssh.without)) return undefined
  for await (const { step, here } of eachStepAtStart(run)) {
    const action = catalogue.get(actionOf(step))
    if (!action || !('with' in step)) continue
    const hosts = hostInputs.flatMap((input) => knownTexts(step.with[input], here).texts)
    const [named = ''] = knownTexts(step.with['cluster'], here).texts
    const why = whyActionUnavailable(action, { cluster: named, hosts }, cluster, inventory)
    if (why !== undefined) return refusal(step, why)
  }
  return undefined
}
