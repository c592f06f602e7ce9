import { randomUUID } from 'node:crypto'
import { ApplicationFailure } from '@temporalio/common'
import type { Action } from '../activities/engine/action/action.ts'
import type { Environment } from '../activities/engine/action/environment.ts'
import { unrecorded } from '../activities/engine/action/record.ts'
import { executeAction } from '../activities/engine/execute/execute.ts'
import { findUnmetPreconditions } from '../activities/engine/execute/preflight.ts'
import type { PlanPorts } from '../workflows/contract/plan.ts'
import type { UnmetPrecondition } from '../workflows/contract/ports.ts'
import type { PreflightRequest } from '../workflows/contract/preflight.ts'
import { StepFailure } from '../workflows/interpreter/failure.ts'
import { findUpcomingChanges } from '../workflows/plan/upcoming-changes.ts'

interface Options {
  readonly catalogue: ReadonlyMap<string, Action>
  readonly environment: Environment
}

/** Finds the changes that a run will make, and returns those whose preconditions are not met. Changes nothing. */
export async function preflight(
  request: PreflightRequest,
  { catalogue, environment }: Options,
  signal: AbortSignal,
): Promise<readonly UnmetPrecondition[]> {
  const { run, optionalToo = false } = request
  const id = randomUUID()
  // These reads are not steps of the run. They are not recorded, and share no remote job with the later step.
  const read: PlanPorts['read'] = async ({ action: name, step, ...call }) => {
    const action = catalogue.get(name)
    if (action?.effect !== 'read')
      throw new StepFailure('failed', `This worker has no reading action ${name}.`)
    const attempt = { id, number: 1, timeoutMs: call.timeoutMs, signal, heartbeat: () => undefined }
    const asked = { ...call, run, step: `preflight-${id.slice(0, 8)}/${step}` }
    return executeAction(action, asked, { ...environment, record: unrecorded }, attempt).catch(
      (error: unknown) => {
        throw error instanceof ApplicationFailure ? new StepFailure('failed', error.message) : error
      },
    )
  }
  const changes = await findUpcomingChanges(request, read)
  return findUnmetPreconditions(changes, { run, catalogue, environment, signal, optionalToo })
}
