import type { Client } from '@temporalio/client'
import { InputError } from '../../activities/common/failure.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { permit, type RunTarget, type Subject, targetOf } from '../../dsl/policy/permit.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import type { Ability } from '../../dsl/policy/rules.ts'
import type { Audience } from '../../dsl/policy/signed.ts'
import type { Owners } from './owners.ts'
import { identifiesCallers } from '../../dsl/policy/owner.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import { findRunStart, type WorkflowExecution } from './execution.ts'
import type { Ledger, LedgerEntry } from './ledger.ts'
import { policyFor, type VouchedPerson } from '../../dsl/policy/vouched.ts'

/** The sources that a worker uses to make permission decisions. */
export interface Authority {
  readonly client: Client
  readonly audience: Audience
  readonly stateDirectory?: string
  readonly ledger: Ledger
  readonly inventory: () => Promise<Inventory>
  /** The last valid policy. A broken edit must not stop active runs or open the worker to everyone. */
  readonly policy: () => Promise<Policy | undefined>
  /** Undefined if Temporal identifies its callers, or the worker trusts them all. */
  readonly owners: Owners | undefined
  /** True for a built-in runbook that runs no command of its caller. */
  readonly takesNoCommand: (runbook: string) => Promise<boolean>
}

/** Returns the owners if the worker acts only for them and for the policy's signers. */
export const ownersInForce = (
  { owners }: Pick<Authority, 'owners'>,
  policy: Policy | undefined,
): Owners | undefined => (owners?.trust === 'owner' || !identifiesCallers(policy) ? owners : undefined)

/** True if the lab lets anyone start this runbook and decide on its runs. */
export const isOpenInLab = async (authority: Authority, runbook: string): Promise<boolean> =>
  authority.owners?.trust === 'lab' && authority.takesNoCommand(runbook)

/** True if the worker only executes runs that it has admitted. */
export const admitsRuns = ({ owners }: Pick<Authority, 'owners'>, policy: Policy | undefined): boolean =>
  owners !== undefined || governs(policy)

/** Returns the ledger entry of an execution's run, or undefined for a reset, a retry or a cron repeat. */
export async function findEntry(
  authority: Authority,
  execution: WorkflowExecution,
): Promise<LedgerEntry | undefined> {
  const start = await findRunStart(authority.client, execution)
  if (start === undefined) return undefined
  const entry = await authority.ledger.read(start.key)
  const { began, admitted, requested } = entry
  const kind =
    start.type === 'quorateFleet' ? 'fleet' : start.type === incidentWorkflow ? 'incident' : undefined
  if (!kind || !began || admitted || requested || governs(await authority.policy())) return entry
  // It began under a worker that trusted every caller, and goes on starting its runs.
  const inventory = await authority.inventory()
  const clusters = kind === 'fleet' ? Object.keys(inventory.clusters) : [began.cluster ?? '']
  const target = targetOf({ runbook: began.runbook, clusters }, inventory)
  const origin = kind === 'incident' && ({ standing: 'alert', unsigned: 'routine' } as const)
  return { ...entry, admitted: { kind, by: began.by, ...origin, target, overrides: [], requirements: [] } }
}

/**
 * Throws `InputError` unless all abilities are granted. Returns the rule that grants the first ability, if the policy
 * has rules.
 */
export function requirePermission(
  policy: Policy | undefined,
  subject: Subject & Omit<VouchedPerson, 'by'>,
  abilities: readonly Ability[],
  target: RunTarget,
  inventory: Inventory,
): string | undefined {
  if (!governs(policy)) return undefined
  const own = 'person' in subject ? policyFor(policy, { ...subject, by: subject.person }) : policy
  return abilities.map((ability) => {
    const permission = permit(own, { ...subject, ability, target }, inventory)
    if (!permission.ok) throw new InputError(permission.why)
    return permission.rule
  })[0]
}
