import { randomUUID } from 'node:crypto'
import { setImmediate } from 'node:timers/promises'
import { ApplicationFailure } from '@temporalio/common'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { executeAction } from '../../activities/engine/execute/execute.ts'
import { harms } from '../../activities/engine/execute/guards.ts'
import { needsSight, queryHostLeases, unknownText } from '../locks/cluster-marks.ts'
import { findUnmetPreconditions } from '../../activities/engine/execute/preflight.ts'
import { type HostOwners, whyOutsideLock } from '../../dsl/inventory/lock-rules.ts'
import type { PlanPorts } from '../../workflows/contract/plan.ts'
import type { RunIdentity, UnmetPrecondition } from '../../workflows/contract/ports.ts'
import type { PreflightRequest, UpcomingChange } from '../../workflows/contract/preflight.ts'
import { StepFailure } from '../../workflows/interpreter/failure.ts'
import { findUpcomingChanges } from '../../workflows/plan/upcoming-changes.ts'
import { whyNoHost } from './check-names.ts'
import { namedInputsOf, textsIn } from './named-inputs.ts'
import { findProcessRefusals } from './process-refusals.ts'
import type { WorkerParts } from '../parts.ts'

/** Finds the changes that a run will make, and returns those whose preconditions are not met. Changes nothing. */
export async function preflight(
  request: PreflightRequest,
  parts: WorkerParts,
  signal: AbortSignal,
  isPlan = request.optionalToo === true,
): Promise<readonly UnmetPrecondition[]> {
  const { catalogue, environment } = parts
  const { run, optionalToo = false } = request
  const read = unrecordedReads(run, parts, signal)
  // A long loop must not block heartbeats and other activities on this thread.
  let steps = 0
  const possible = await findUpcomingChanges(request, read, () =>
    ++steps % 200 === 0 ? setImmediate() : undefined,
  )
  const changes = possible.filter(({ isDormant }) => !isDormant)
  const outside = outsideLock(changes, request, catalogue, await environment.inventory())
  if (outside.some(({ optional }) => !optional)) return withinPayload(outside)
  const [against, unmet, blind] = await Promise.all([
    findProcessRefusals(possible, request, parts, signal),
    findUnmetPreconditions(changes, { run, catalogue, environment, signal, optionalToo }),
    isPlan ? withoutLeases(changes, run, parts) : [],
  ])
  return withinPayload([...against, ...(optionalToo ? outside : []), ...unmet, ...blind])
}

/** Finds the first change that the run's lock lease would not allow. The run itself learns that when it takes the lease. */
async function withoutLeases(
  changes: readonly UpcomingChange[],
  { cluster }: RunIdentity,
  { catalogue, environment }: WorkerParts,
): Promise<readonly UnmetPrecondition[]> {
  if (cluster === undefined) return []
  const inventory = await environment.inventory()
  const first = changes.find(({ action: name = '', quorum, optional }) => {
    const action = catalogue.get(name)
    const isNeeded = action !== undefined && !optional && !action.needsNoMajority
    return isNeeded && needsSight(inventory, { cluster, harms: harms(action), quorum })
  })
  const seen =
    first && (await queryHostLeases(environment, cluster, { mode: 'look', key: '', untilSighted: true }))
  if (!first || !seen?.isBlind) return []
  return [
    {
      step: first.step,
      summary: first.summary,
      optional: false,
      why: unknownText(cluster, seen),
      code: 'lock',
    },
  ]
}

/** Performs reads that are not steps of the run. They are not audited and share no remote job with a later step. */
export function unrecordedReads(
  run: RunIdentity,
  { catalogue, environment }: WorkerParts,
  signal: AbortSignal,
): PlanPorts['read'] {
  const id = randomUUID()
  return async ({ action: name, step, ...call }) => {
    const action = catalogue.get(name)
    if (action?.effect !== 'read')
      throw new StepFailure('failed', `This worker has no read-only action ${name}.`)
    const attempt = { id, number: 1, timeoutMs: call.timeoutMs, signal, heartbeat: () => undefined }
    const asked = { ...call, run, step: `preflight-${id.slice(0, 8)}/${step}` }
    return executeAction(action, asked, { ...environment, record: unrecorded }, attempt).catch(
      (error: unknown) => {
        throw error instanceof ApplicationFailure ? new StepFailure('failed', error.message) : error
      },
    )
  }
}

const mostUnmet = 1000

/** Truncates the list to fit Temporal's payload limit, which a long loop can exceed. Keeps fatal refusals first. */
function withinPayload(unmet: readonly UnmetPrecondition[]): readonly UnmetPrecondition[] {
  if (unmet.length <= mostUnmet) return unmet
  return unmet.toSorted((a, b) => Number(a.optional) - Number(b.optional)).slice(0, mostUnmet)
}

/** Finds changes to hosts outside the run's lock. The check at the start misses hosts that come from step outputs. */
function outsideLock(
  changes: readonly UpcomingChange[],
  { lock }: PreflightRequest,
  catalogue: WorkerParts['catalogue'],
  inventory: HostOwners,
): readonly UnmetPrecondition[] {
  if (lock === undefined) return []
  return changes.flatMap(({ step, summary, optional, action: name = '', with: given }) => {
    const action = catalogue.get(name)
    if (action === undefined) return []
    const hosts = namedInputsOf(action).flatMap(([input, kind]) =>
      kind === 'host' ? textsIn(given[input]) : [],
    )
    const why =
      hosts.map((host) => whyNoHost(inventory, host)).find((one) => one !== undefined) ??
      whyOutsideLock({ name, effect: action.effect, with: given }, lock, inventory)
    return why === undefined ? [] : [{ step, summary, optional, why, code: 'lock' }]
  })
}
