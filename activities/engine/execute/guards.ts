import type { Json } from '../../../dsl/program/program.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import type { Action, ActionContext, PreparedAction } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import type { Refusal } from '../action/kind.ts'
import { kindOf } from './kind-of.ts'
import { InputError, RefusedError } from '../../common/failure.ts'
import { whyActionUnavailable } from '../../../dsl/inventory/availability.ts'

/** Returns true if the effect can cause loss of quorum or data. */
export const harms = ({ effect }: Pick<Action, 'effect'>): boolean =>
  effect === 'disrupt' || effect === 'destroy'

/**
 * Runs the guard for an action. The cluster must retain quorum and a good copy of the data without the member. In a
 * quorum recovery run, quorum must still be lost. Throws `RefusedError`. Returns the refusals that an operator has
 * overridden.
 */
export async function runGuards(
  action: Pick<Action, 'effect'>,
  { disrupts, copiesData }: PreparedAction,
  context: ActionContext,
  environment: Pick<Environment, 'kinds'>,
): Promise<readonly Refusal[]> {
  const kind = (name: string) => kindOf(environment, context.inventory, name)
  if (context.quorum === 'lost') {
    if (!harms(action)) return []
    const name = context.run.cluster ?? disrupts?.cluster
    if (name === undefined)
      throw new InputError(
        'The runbook does not specify which cluster has lost quorum. Add a top-level "cluster:" key.',
      )
    return kind(name).guardQuorumLost(context, name)
  }
  if (copiesData) return kind(copiesData.cluster).guardDataCopy(context, copiesData)
  return disrupts ? kind(disrupts.cluster).guardDisruption(context, disrupts) : []
}

/**
 * Throws `RefusedError` if a step would change a cluster that the run has not locked, because another run may hold that
 * lock. The run locks the runbook's top-level `cluster`, but each step specifies a cluster of its own.
 */
export function refuseOtherCluster(
  { name, effect }: Pick<Action, 'name' | 'effect'>,
  { disrupts }: PreparedAction,
  { run, with: given }: Pick<ActionRequest, 'run' | 'with'>,
): void {
  const cluster: Json | undefined = disrupts?.cluster ?? given['cluster']
  if (effect === 'read' || typeof cluster !== 'string' || cluster === '' || cluster === run.cluster) return
  if (run.cluster === undefined && effect === 'change') return
  throw new RefusedError(
    `${name} was not run on ${cluster}: the run holds ${run.cluster === undefined ? 'no lock' : `the lock on ${run.cluster}`}, and another run may be changing ${cluster}. Specify the cluster at the top level of the runbook and use a separate run for each cluster.`,
    { guard: 'lock' },
  )
}

/** Throws `RefusedError` if the inventory does not give the access that an action needs. */
export function requireAvailable(
  action: Action,
  request: Pick<ActionRequest, 'run' | 'with'>,
  inventory: ActionContext['inventory'],
): void {
  const why = whyActionUnavailable(action, request.with, request.run.cluster, inventory)
  if (why !== undefined) throw new RefusedError(why, { code: 'not-available' })
}

/** The step that is currently disrupting each cluster, in this worker. */
const disruptions = new Map<string, { readonly step: string; holders: number }>()

/**
 * Allows only one disruption per cluster at a time. Otherwise, two concurrent disruptions could each pass the guard by
 * counting on the member that the other is about to stop. Attempts at the same step can overlap, and there is no limit
 * once quorum is lost. Returns a function that releases the lock. Throws `RefusedError`.
 */
export function acquireDisruptionLock(
  context: Pick<ActionContext, 'run' | 'step' | 'inventory' | 'quorum'>,
  cluster: string | undefined,
): () => void {
  if (cluster === undefined || context.quorum === 'lost') return () => undefined
  const key = `${context.inventory.file}\0${cluster}`
  const step = `step ${context.step} of run ${context.run.id}`
  const current = disruptions.get(key)
  if (current && current.step !== step)
    throw new RefusedError(
      `${cluster} is already being disrupted by ${current.step}. Nothing was changed. Retry when that step has finished.`,
      { guard: 'busy' },
    )
  const entry = current ?? { step, holders: 0 }
  entry.holders++
  disruptions.set(key, entry)
  return () => {
    if (--entry.holders === 0) disruptions.delete(key)
  }
}
