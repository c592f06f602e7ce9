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

/** The sources that a worker decides on permissions with. */
export interface Authority {
  readonly client: Client
  readonly audience: Audience
  readonly ledger: Ledger
  readonly inventory: () => Promise<Inventory>
  /** The policy as it was last valid. An edit with an error must not stop open runs, nor open the worker to all. */
  readonly policy: () => Promise<Policy | undefined>
  /** The public key of the user who runs this worker with `--local`. Only that user may start runs. */
  readonly owner: string | undefined
}

/** True if the worker executes only the runs that it has admitted. */
export const admitsRuns = ({ owner }: Pick<Authority, 'owner'>, policy: Policy | undefined): boolean =>
  owner !== undefined || governs(policy)

/** The entry of the run that an execution belongs to. Undefined for one that repeats a run. */
export async function findEntry(
  { client, ledger }: Authority,
  execution: WorkflowExecution,
): Promise<LedgerEntry | undefined> {
  const key = await findRunKey(client, execution)
  return key === undefined ? undefined : ledger.read(key)
}

/** Returns the rule that gives the first of the abilities, if the policy has rules. Throws `InputError`. */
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
