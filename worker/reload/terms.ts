import { InputError } from '../../activities/common/failure.ts'
import { clusterOf } from '../../audit/record/from-run.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { requirementsFor, targetOfRun } from '../../dsl/policy/permit.ts'
import { mayCause, unanswerable } from '../../dsl/policy/policy-fits.ts'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Requirement } from '../../dsl/policy/rules.ts'
import { everyStep } from '../../dsl/program/every-step.ts'
import type { ApproveStep, Program } from '../../dsl/program/program.ts'
import { defined } from '../../dsl/util/json.ts'
import type { Reload } from '../../workflows/contract/ports.ts'
import type { LoadedRun } from '../../workflows/contract/run-api.ts'
import { admitsRuns, findEntry } from '../admission/authority.ts'
import { currentExecution } from '../admission/execution.ts'
import type { WorkerParts } from '../parts.ts'
import type { Trace } from './retrace.ts'

/** Applies the current policy to a corrected runbook, as to a new request. Throws `InputError`. */
export async function reloadTerms(loaded: LoadedRun, trace: Trace, inventory: Inventory, parts: WorkerParts) {
  const { authority } = parts
  const policy = await parts.policy()
  const stuck = unanswerable(loaded.program, policy, loaded.by)
  if (stuck.length > 0) throw new InputError(stuck.join('\n'))
  const target = targetOfRun(loaded, clusterOf(loaded), inventory)
  const requirements = policy && requirementsFor(policy, target, inventory)
  const entry = admitsRuns(authority, policy) ? await findEntry(authority, currentExecution()) : undefined
  const answered = [...trace.values()].flatMap(({ state, step }) =>
    state === 'finished' && step.kind === 'approve' ? [step] : [],
  )
  const wasApproved = entry?.decisions.some(({ decision }) => decision === 'approve') === true
  return {
    target: entry && target,
    requirements: loaded.policy && requirements,
    approval: termsOfEdit(loaded.program, { policy, requirements, answered, wasApproved }),
  }
}

interface Approvals {
  readonly policy: Policy | undefined
  readonly requirements: readonly Requirement[] | undefined
  /** The runbook's own questions that have been approved. */
  readonly answered: readonly ApproveStep[]
  readonly wasApproved: boolean
}

/**
 * Returns the terms on which an edit must be approved, or undefined if its author can confirm it. Earlier approvers
 * have not seen the edit, so it must meet their terms, and those of every rule. That includes edits of `undo` and
 * `always` steps, which never ask.
 */
export function termsOfEdit(
  program: Program,
  { policy, requirements = [], answered, wasApproved }: Approvals,
): Reload['approval'] {
  const rules = requirements.filter(({ harm }) => mayCause(program, harm))
  const ofSteps = [...new Set(answered)].flatMap(({ key, by, people = 1 }): readonly Requirement[] =>
    by || people > 1 ? [{ name: `step ${key}`, harm: 'change', people, ...defined({ roles: by }) }] : [],
  )
  const required = [...rules, ...ofSteps]
  const notRequester = rules.length > 0 || answered.some((step) => step.notRequester)
  const hasAdvance = everyStep(program.steps).some((step) => step.kind === 'approve' && step.inAdvance)
  const hasApproval = wasApproved || hasAdvance || answered.length > 0
  if (required.length === 0 && !notRequester && !(policy && hasApproval)) return undefined
  const people = Math.max(1, ...required.map((rule) => rule.people))
  return { required, ...(people > 1 && { people }), ...(notRequester && { notRequester }) }
}
