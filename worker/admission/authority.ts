import type { Client } from '@temporalio/client'
import { InputError } from '../../activities/common/failure.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { permit, type RunTarget, type Subject } from '../../dsl/policy/permit.ts'
import { governs, type Policy } from '../../dsl/policy/policy.ts'
import type { Ability } from '../../dsl/policy/rules.ts'
import type { Audience } from '../../dsl/policy/signed.ts'
import { findRunKey, type WorkflowExecution } from './execution.ts'
import type { Ledger, LedgerEntry } from './ledger.ts'
import { policyFor, type VouchedPerson } from '../../dsl/policy/vouched.ts'

/** The sources that a worker uses to make permission decisions. */
export interface Authority {
  readonly client: Client
  readonly audience: Audience
  readonly ledger: Ledger
  readonly inventory: () => Promise<Inventory>
  /** The last valid policy. A broken edit must not stop active runs or open the worker to everyone. */
  readonly policy: () => Promise<Policy | undefined>
  /** The public key of the user running this worker with `--local`. Only that user can start runs. */
  readonly owner: string | undefined
}

/** True if the worker only executes runs that it has admitted. */
export const admitsRuns = ({ owner }: Pick<Authority, 'owner'>, policy: Policy | undefined): boolean =>
  owner !== undefined || governs(policy)

/** Returns the ledger entry of an execution's run, or undefined for a reset, a retry or a cron repeat. */
export async function findEntry(
  { client, ledger }: Authority,
  execution: WorkflowExecution,
): Promise<LedgerEntry | undefined> {
  const key = await findRunKey(client, execution)
  return key === undefined ? undefined : ledger.read(key)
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
