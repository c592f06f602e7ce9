import { ActivityFailure, ApplicationFailure, ChildWorkflowFailure } from '@temporalio/common'
import { executeChild, ParentClosePolicy, proxyActivities, startChild } from '@temporalio/workflow'
import type { Cure } from '../../views/diagnosis.ts'
import { newRunId } from '../../dsl/program/run-id.ts'
import { runOptionsKey } from '../../dsl/program/run-options.ts'
import { workflowTaskTimeout } from '../../dsl/program/task-timeout.ts'
import { messageOf } from '../../dsl/util/text.ts'
import type { CureFacts } from '../contract/incident.ts'
import type { Plan, PlanRequest, PlanWorkflow } from '../contract/plan.ts'
import type { RunMemo } from '../contract/run-api.ts'

const { 'quorate.cure': readFacts } = proxyActivities<{
  'quorate.cure': (runbook: string) => Promise<CureFacts>
}>({
  startToCloseTimeout: '30s',
  retry: { initialInterval: '500ms', maximumAttempts: 4, nonRetryableErrorTypes: ['InputError'] },
})

/** A cure with a plan that is ready. */
export interface PlannedCure {
  readonly cure: Cure
  readonly plan: Plan
  /** The workflow ID of the plan. */
  readonly planId: string
  /** Why it must not start without a person. */
  readonly needsPerson?: string | undefined
}

/** Plans a cure, or says why it cannot run. The plan checks the inputs, as for every run. */
export async function planCure(cure: Cure, cluster: string, by: string): Promise<PlannedCure | string> {
  const { runbook, inputs } = cure
  const planId = newRunId(`plan-${runbook}`, cluster)
  try {
    const { hash, takesCluster, needsPerson } = await readFacts(runbook)
    const request: PlanRequest = { runbook, inputs: { ...(takesCluster && { cluster }), ...inputs } }
    const plan = await executeChild<(request: PlanRequest) => Promise<Plan>>(
      'quoratePlan' satisfies PlanWorkflow,
      {
        workflowId: planId,
        args: [request],
        memo: { by },
        workflowTaskTimeout,
        workflowExecutionTimeout: '15m',
        staticSummary: `plan of ${runbook} on ${cluster}`,
      },
    )
    if (plan.cluster !== undefined && plan.cluster !== cluster)
      return `${runbook} would act on ${plan.cluster}, and the alert is about ${cluster}.`
    if (plan.verdict.kind === 'refused' && plan.lockedBy === undefined)
      return `${runbook} would be refused at “${plan.verdict.summary}”: ${plan.verdict.why}`
    return {
      cure,
      plan,
      planId,
      needsPerson: plan.hash === hash ? needsPerson : `${runbook} was just edited.`,
    }
  } catch (error) {
    if (!(error instanceof ActivityFailure || error instanceof ChildWorkflowFailure)) throw error
    return `${runbook} cannot be planned: ${messageOf(error.cause)}`
  }
}

/** `refused`: the run ended before its first step, because the cluster or the runbook is not as planned. */
export type CureEnd =
  { readonly kind: 'done' } | { readonly kind: 'refused' | 'failed'; readonly why: string }

/** Starts the run of a plan, which goes on if the incident ends. Never rejects for the run's own failure. */
export async function runCure({ plan, planId }: PlannedCure, id: string, memo: RunMemo): Promise<CureEnd> {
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
