import { holds, render } from '../../dsl/expression/expression.ts'
import { leastHarm, withRequirements } from '../decisions/requirements.ts'
import { covers, type Harm, harmIn, harmText } from '../../dsl/program/harm.ts'
import type { ApproveStep, Step } from '../../dsl/program/program.ts'
import { recordOf, type Values } from '../../dsl/util/json.ts'
import type { ActionCall, Approval, Decision } from '../contract/ports.ts'
import { escaped } from './escaped.ts'
import { orStepFailure, StepFailure } from './failure.ts'
import type { Direction, Run } from './run.ts'
import type { StepContext } from './step-context.ts'

/** Approvals as data: which harm a question covers, and when a run needs no further question. */

/** The harm that a step's approval covers. Throws if its kind is invalid. */
export function harmOfStep(
  { covers: template }: ApproveStep,
  cluster: string | undefined,
  values: Values,
): Harm | undefined {
  if (template === undefined) return undefined
  const fields = recordOf(render(template, values))
  const harm = harmIn({ ...fields, cluster: cluster ?? '' })
  if (harm === undefined)
    throw new StepFailure('failed', `${JSON.stringify(fields['kind'])} is not a kind of harm`)
  return harm
}

/** True if a step that is approved in advance has to pass the policy, because no approval covers it yet. */
export function needsPolicy({ ports, memory, locked }: Run, step: Step, { scope }: StepContext): boolean {
  if (!ports.policy || step.kind !== 'approve' || !step.inAdvance || scope.ended !== undefined) return false
  const { if: condition } = step.inAdvance
  return orStepFailure(() => {
    if (condition && !holds(condition, scope.values())) return false
    const harm = harmOfStep(step, locked, scope.values())
    return !harm || !memory.approved.some((approved) => covers(approved, harm))
  })
}

/** Gets the approval of an `approve` step, in advance or from people, and keeps its harm. */
export async function getApproval(
  run: Run,
  step: ApproveStep,
  { path, scope }: StepContext,
  asked: Approval,
  ask: (approval: Approval) => Promise<Decision>,
): Promise<Decision> {
  const { ports, memory, locked } = run
  const harm = orStepFailure(() => harmOfStep(step, locked, scope.values()))
  const approval = withRequirements({ ...asked, ...(harm && { harm }) }, ports.policy?.requirements)
  // An approval in advance does not widen the bounds that a person has set.
  const isBounded = memory.approved.some(({ kind }) => kind === harm?.kind)
  const isInAdvance = step.inAdvance && step.if && !isBounded && !holds(step.if, scope.values())
  const decision =
    (isInAdvance && (await ports.policy?.approveInAdvance(path, approval))) || (await ask(approval))
  if (harm && ports.policy) memory.keepApproved(harm)
  return decision
}

/** Adds the run's approvals to the call of a change. */
export function withApprovals(
  { ports, memory, program }: Run,
  direction: Direction,
  call: ActionCall,
): ActionCall {
  if (!ports.policy || program.actions[call.action]?.effect === 'read') return call
  const from = leastHarm(ports.policy.requirements, direction.undo || direction.ignoresCancel)
  return { ...call, approvals: { from, given: memory.approved } }
}

/** Asks for the approval that the executor has found missing. `seen` are the approvals that it was sent. */
export async function askForHarm(
  run: Run,
  direction: Direction,
  at: { readonly step: Step; readonly context: StepContext; readonly call: ActionCall },
  harm: Harm,
  seen: readonly Harm[],
): Promise<void> {
  const { ports, memory, outline } = run
  const message = `The next step causes ${harmText(harm)}: ${at.call.summary}. The policy requires an approval first.`
  const approval = withRequirements(
    { message, markdown: escaped(message, 2000), harm },
    ports.policy?.requirements,
  )
  await direction.ask(at.step, at.context, at.call.summary, approval, {
    // Another branch may have asked the same meanwhile.
    isAnswered: () => memory.approved.some((approved) => !seen.includes(approved) && covers(approved, harm)),
    approved: () => memory.keepApproved(harm),
  })
  outline.mark(at.context.path, { status: 'running', note: '' })
  run.report(direction.phase)
}
