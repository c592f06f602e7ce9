import { Context } from '@temporalio/activity'
import type { Action } from '../../activities/engine/action/action.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { ActionRequest } from '../../workflows/contract/ports.ts'

export interface StepCall {
  readonly action: Pick<Action, 'name' | 'effect'>
  readonly request: ActionRequest
  /** Temporal's attempt number, starting at 1. */
  readonly attempt: number
}

/** A hook that wraps each step on a worker, inside the step's activity. */
export type AroundStep = (call: StepCall, perform: () => Promise<Json>) => Promise<Json>

/** Performs a step within its hooks. The first hook is the outermost. */
export function withHooks(
  hooks: readonly AroundStep[],
  { action, request }: Omit<StepCall, 'attempt'>,
  perform: () => Promise<Json>,
): Promise<Json> {
  const call = { action, request, attempt: Context.current().info.attempt }
  return hooks.reduceRight<typeof perform>((inner, hook) => () => hook(call, inner), perform)()
}
