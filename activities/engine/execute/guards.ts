import type { Json } from '../../../dsl/program/program.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import type { Action, ActionContext, PreparedAction } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import type { Refusal } from '../action/kind.ts'
import { kindOf } from './kind-of.ts'
import { InputError, RefusedError } from '../../common/failure.ts'

/** Returns true for an effect that can cost the quorum or the data. */
export const harms = ({ effect }: Pick<Action, 'effect'>): boolean =>
  effect === 'disrupt' || effect === 'destroy'

/**
 * Runs the guard for an action. It requires that the quorum and a good copy of the data survive without the member. In
 * a run for a lost quorum it requires that the quorum is still lost. Throws `RefusedError`. Returns the refusals that a
 * person has overridden.
 */
export async function runGuards(
  action: Pick<Action, 'effect'>,
  { disrupts, copiesData }: PreparedAction,
  context: ActionContext,
  environment: Pick<Environment, 'kinds' | 'system'>,
): Promise<readonly Refusal[]> {
  const kind = (name: string) => kindOf(environment, context.inventory, name)
  if (context.quorum === 'lost') {
    if (!harms(action)) return []
    const name = context.run.cluster ?? disrupts?.cluster
    if (name === undefined)
      throw new InputError(
        'The runbook does not say which cluster has lost its quorum. Write "cluster:" at its top.',
      )
    return kind(name).guardQuorumLost(context, name)
  }
  if (copiesData) return kind(copiesData.cluster).guardDataCopy(context, copiesData)
  return disrupts ? kind(disrupts.cluster).guardDisruption(context, disrupts) : []
}

/**
 * Throws `RefusedError` if a step would change another cluster than the one that the run has locked, because another
 * run may hold that cluster's lock. The runbook names the locked cluster at its top, and each step names its own.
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
    `${name} was not done on ${cluster}: the run holds ${run.cluster === undefined ? 'no lock' : `the lock of ${run.cluster}`}, and another run may be changing ${cluster}. Name the cluster at the top of the runbook, and use a separate run for each cluster.`,
    { guard: 'lock' },
  )
}

/** The step that disrupts each cluster now, in this worker. */
const disruptions = new Map<string, { readonly step: string; holders: number }>()

/**
 * Allows only one disruption per cluster at a time. The guards of two disruptions at once would each count on the
 * member that the other one stops. Attempts at the same step may overlap. Without a quorum, any number is allowed.
 * Returns the function that ends the disruption. Throws `RefusedError`.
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
      `${cluster} is already being disrupted by ${current.step}. Nothing was done. Retry when that step has ended.`,
      { guard: 'busy' },
    )
  const entry = current ?? { step, holders: 0 }
  entry.holders++
  disruptions.set(key, entry)
  return () => {
    if (--entry.holders === 0) disruptions.delete(key)
  }
}
