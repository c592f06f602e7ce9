import type { Requirement } from '../../dsl/policy/rules.ts'
import { type HarmKind, harmKinds, isAtLeast } from '../../dsl/program/harm.ts'
import { defined } from '../../dsl/util/json.ts'
import type { Approval, Covered } from '../contract/ports.ts'

/** Adds the conditions of the policy rules that apply to the impact being approved. */
export function withRequirements<Asked extends Partial<Approval>>(
  approval: Asked,
  requirements: readonly Requirement[] = [],
): Asked & Pick<Approval, 'required' | 'people' | 'notRequester'> {
  const { harm } = approval
  const required = requirements.filter((rule) => harm && isAtLeast(harm.kind, rule.harm))
  if (required.length === 0) return approval
  const people = Math.max(approval.people ?? 1, ...required.map((rule) => rule.people))
  return { ...approval, required, notRequester: true, ...(people > 1 && { people }) }
}

/**
 * Returns the lowest impact level that requires approval. An outage and data loss always require it. `require` rules do
 * not block a rollback or an `always` step, since those clean up after the run.
 */
export const leastHarm = (requirements: readonly Requirement[], isRepair: boolean): HarmKind =>
  harmKinds.find(
    (kind) => kind === 'outage' || (!isRepair && requirements.some(({ harm }) => harm === kind)),
  ) ?? 'outage'

/** True if a step with this impact needs an approval. `requirements` is undefined without a policy. */
export const requiresApproval = (kind: HarmKind, requirements: readonly Requirement[] | undefined): boolean =>
  requirements !== undefined && isAtLeast(kind, leastHarm(requirements, false))

/** Returns the subject of a question as structured data, or undefined if it has none. */
export function coveredBy({ harm, overrides, starts, request, reloads }: Covered = {}): Covered | undefined {
  const covered = defined({ harm, overrides, starts, request, reloads })
  return Object.keys(covered).length === 0 ? undefined : covered
}
