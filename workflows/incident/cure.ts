import { ActivityFailure, ApplicationFailure, ChildWorkflowFailure } from '@temporalio/common'
import { executeChild, ParentClosePolicy, proxyActivities, startChild } from '@temporalio/workflow'
import type { RemedyRun } from '../../views/diagnosis.ts'
import { newRunId } from '../../dsl/program/run-id.ts'
import { runOptionsKey } from '../../dsl/program/run-options.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { RemedyFacts } from '../contract/incident.ts'
import type { Plan, PlanRequest, PlanWorkflow } from '../contract/plan.ts'
import type { RunMemo } from '../contract/run-api.ts'

const { 'quorate.cure': readFacts } = proxyActivities<{
  'quorate.cure': (runbook: string) => Promise<RemedyFacts>
}>({
  startToCloseTimeout: '30s',
  retry: { initialInterval: '500ms', maximumAttempts: 4, nonRetryableErrorTypes: ['InputError'] },
})

/** A remedy and its completed plan. */
export interface PlannedRemedy {
  readonly cure: RemedyRun
  readonly plan: Plan
  /** The workflow ID of the plan. */
  readonly planId: string
  /** Why the remedy cannot start without approval. */
  readonly needsPerson?: string | undefined
}

/** Plans a remedy, or returns the reason why it cannot run. Planning validates the inputs, as for any run. */
export async function planRemedy(
  cure: RemedyRun,
  cluster: string,
  by: string,
): Promise<PlannedRemedy | string> {
  const { runbook, inputs } = cure
  const planId = newRunId(`plan-${runbook}`, cluster)
  try {
    const { hash, takesCluster, needsPerson } = await readFacts(runbook)
    const request: PlanRequest = { runbook, inputs: { ...(takesCluster && { cluster }), ...inputs } }
    const plan: Plan = await executeChild('quoratePlan' satisfies PlanWorkflow, {
      workflowId: planId,
      args: [request],
      memo: { by },
      workflowTaskTimeout,
      workflowExecutionTimeout: '15m',
      staticSummary: `plan for ${runbook} on ${cluster}`,
    })
    if (plan.cluster !== undefined && plan.cluster !== cluster)
      return `${runbook} would act on ${plan.cluster}, but the alert is for ${cluster}.`
    if (plan.verdict.kind === 'refused' && plan.lockedBy === undefined)
      return `${runbook} would be refused at “${plan.verdict.summary}”: ${plan.verdict.why}`
    return {
      cure,
      plan,
      planId,
      needsPerson: (plan.runbookHash ?? plan.hash) === hash ? needsPerson : `${runbook} was just edited.`,
    }
  } catch (error) {
    if (!(error instanceof ActivityFailure || error instanceof ChildWorkflowFailure)) throw error
    return `${runbook} cannot be planned: ${messageOf(error.cause)}`
  }
}

/** `refused`: the run stopped before its first step because the cluster or the runbook no longer matches the plan. */
export type RemedyOutcome =
  | { readonly kind: 'done' }
  | { readonly kind: 'refused' | 'failed'; readonly why: string }

/** Starts a run from a plan. The run can outlive the incident. A failed run is returned as a result, not thrown. */
export async function startRemedy(
  { plan, planId }: PlannedRemedy,
  id: string,
  memo: RunMemo,
): Promise<RemedyOutcome> {
  try {
    const run = await startChild(plan.runbook, {
      workflowId: id,
      args: [{ ...plan.given, [runOptionsKey]: { plan: planId } }],
      memo: { ...memo, hash: plan.hash, wait: false, watch: true },
      workflowTaskTimeout,
      parentClosePolicy: ParentClosePolicy.ABANDON,
      staticSummary: plan.cluster === undefined ? plan.runbook : `${plan.runbook} on ${plan.cluster}`,
    })
    await run.result()
    return { kind: 'done' }
  } catch (error) {
    const cause = error instanceof ChildWorkflowFailure ? error.cause : error
    const isRefused =
      cause instanceof ApplicationFailure && ['InputError', 'ClusterLocked'].includes(cause.type ?? '')
    return { kind: isRefused ? 'refused' : 'failed', why: messageOf(cause) }
  }
}
