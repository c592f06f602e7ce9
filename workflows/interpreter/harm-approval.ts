import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { holds, render } from '../../dsl/expression/expression.ts'
import { areAccepted, codesOf } from '../../dsl/program/consequence.ts'
import { consequencesOf } from './consequences.ts'
import { requiresApproval, leastHarm, withRequirements } from '../decisions/requirements.ts'
import { covers, type Harm, harmIn, harmText } from '../../dsl/program/harm.ts'
import type { ApproveStep, Step } from '../../dsl/program/program.ts'
import { recordOf, type Values } from '../../dsl/util/json.ts'
import type { ActionCall, Approval, Decision } from '../contract/ports.ts'
import { escaped } from './escaped.ts'
import { orStepFailure, StepFailure } from './failure.ts'
import type { CallAt, Run } from './run.ts'
import type { StepContext } from './step-context.ts'
import { approvalOf } from './approval.ts'

/**
 * Structured approvals. Each names an impact (`Harm`), such as an outage, so that a run need not ask about it again.
 */

/** Returns the impact that a step asks to have approved. Throws if the kind of impact is invalid. */
function harmOfStep(
  { covers: template }: ApproveStep,
  cluster: string | undefined,
  values: Values,
): Harm | undefined {
  if (template === undefined) return undefined
  const fields = recordOf(render(template, values))
  const harm = harmIn({ ...fields, cluster: cluster ?? '' })
  if (harm === undefined)
    throw new StepFailure('failed', `${JSON.stringify(fields['kind'])} is not a valid value for covers.harm`)
  return harm
}

/** True if a step is pre-approved but its impact is not approved yet. Such a step is checked against the policy. */
export function needsPolicy({ ports, memory, locked }: Run, step: Step, { scope }: StepContext): boolean {
  if (!ports.policy || step.kind !== 'approve' || !step.inAdvance || scope.ended !== undefined) return false
  const { if: condition } = step.inAdvance
  return orStepFailure(() => {
    if (condition && !holds(condition, scope.values())) return false
    const harm = harmOfStep(step, locked, scope.values())
    return !harm || !memory.approved.some((approved) => covers(approved, harm))
  })
}

/** True if a step does not have to ask: the policy does not require it, or approvers have accepted all that it says. */
export function isSettled(
  { ports, memory, locked, early }: Run,
  step: Step,
  { scope }: StepContext,
): boolean {
  if (step.kind !== 'approve' || !(step.whenRequired ?? step.consequences)) return false
  // An early question that does not include this one has already been withdrawn.
  if (step.early && (!ports.decideEarly || early?.isOpen)) return true
  const isApproved = (harm: Harm | undefined) =>
    harm && memory.approved.some((approved) => covers(approved, harm))
  return orStepFailure(() => {
    const kind = step.whenRequired ? render(step.whenRequired, scope.values()) : ''
    if (kind !== '') {
      const harm = harmIn({ cluster: locked ?? '', kind })
      if (!harm)
        throw new StepFailure('failed', `${JSON.stringify(kind)} is not a valid value for covers.harm`)
      return !requiresApproval(harm.kind, ports.policy?.requirements) || isApproved(harm) === true
    }
    if (!isApproved(harmOfStep(step, locked, scope.values()))) return false
    const consequences = consequencesOf(step, scope.values())
    return consequences !== undefined && areAccepted(consequences, memory.accepted)
  })
}

/** Adds the impact of a step, and the policy's requirements for it, to its question. */
function withHarm({ ports, locked }: Run, step: ApproveStep, values: Values, asked: Approval): Approval {
  const harm = orStepFailure(() => harmOfStep(step, locked, values))
  return withRequirements({ ...asked, ...(harm && { harm }) }, ports.policy?.requirements)
}

/** Returns the complete question of an `approve` step. */
export function questionOf(run: Run, step: ApproveStep, { scope }: StepContext): Approval {
  const values = scope.values()
  return orStepFailure(() => withHarm(run, step, values, approvalOf(step, values, run.ports.now())))
}

/** Obtains approval for an `approve` step, either in advance or by asking, and records the approved impact. */
export async function getApproval(
  run: Run,
  step: ApproveStep,
  { path, scope }: StepContext,
  asked: Approval,
  ask: (approval: Approval) => Promise<Decision>,
): Promise<Decision> {
  const { ports, memory } = run
  const approval = withHarm(run, step, scope.values(), asked)
  const { harm } = approval
  // A pre-approval cannot widen the limits that an approver has set.
  const isBounded = memory.approved.some(({ kind }) => kind === harm?.kind)
  const isInAdvance = step.inAdvance && step.if && !isBounded && !holds(step.if, scope.values())
  const advance = isInAdvance && (await ports.policy?.approveInAdvance(path, approval))
  const decision = advance || (await ask(approval))
  if (harm && (ports.policy ?? step.consequences)) memory.keepApproved(harm)
  if (!advance) memory.keepAccepted(codesOf(approval.consequences))
  return decision
}

/** Attaches the run's approvals to an action call that makes a change. */
export function withApprovals({ run: { ports, memory, program }, direction, call }: CallAt): ActionCall {
  if (program.actions[call.action]?.effect === 'read') return call
  if (!ports.policy) return memory.approved.length > 0 ? { ...call, approved: memory.approved } : call
  const from = leastHarm(ports.policy.requirements, direction.undo || direction.ignoresCancel)
  return { ...call, approvals: { from, given: memory.approved } }
}

/** Requests the approval that the executor reported as missing. `seen` lists the approvals sent to the executor. */
export async function askForHarm(
  at: CallAt,
  refusal: StepFailure,
  harm: Harm,
  seen: readonly Harm[],
): Promise<void> {
  const { run, direction } = at
  const { ports, memory, outline } = run
  const message =
    refusal.code === ('own-writes' satisfies RefusalCode)
      ? `${refusal.message} The next step gives up the writes that exist only there: ${at.call.summary}.`
      : `The next step will cause ${harmText(harm)}: ${at.call.summary}. The policy requires approval first.`
  const approval = withRequirements(
    { message, markdown: escaped(message, 2000), harm },
    ports.policy?.requirements,
  )
  await direction.ask(at, at.call.summary, approval, {
    // Another branch may have asked the same question in the meantime.
    isAnswered: () => memory.approved.some((approved) => !seen.includes(approved) && covers(approved, harm)),
    approved: () => memory.keepApproved(harm),
  })
  outline.mark(at.context.path, { status: 'running', note: '' })
  run.report(direction.phase)
}
