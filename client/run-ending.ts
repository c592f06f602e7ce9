import type { WorkflowHandle } from '@temporalio/client'
import { ApplicationFailure } from '@temporalio/common'
import type { EndType, FailureDetails, RunResult } from '../workflows/contract/run-api.ts'
import { isRecord } from '../dsl/util/json.ts'
import type { RunPhase } from '../workflows/contract/ports.ts'

/** How a run finished, according to Temporal. */
export type RunEnding =
  | { readonly phase: 'done'; readonly result: RunResult }
  | {
      readonly phase: Exclude<RunPhase, 'done'>
      /** The error type that the run reported, or how the run was stopped externally. */
      readonly type: EndType | 'Cancelled' | 'Terminated' | 'TimedOut'
      readonly message: string
      readonly details?: FailureDetails
    }

/** Waits until the run finishes. Throws only if the server does not respond. */
export async function readEnding(handle: WorkflowHandle): Promise<RunEnding> {
  try {
    const result: RunResult = await handle.result()
    return { phase: 'done', result }
  } catch (error) {
    const ending = endingOf(error)
    if (ending === undefined) throw error
    if (ending.phase !== 'cancelled') return ending
    // A cancelled run describes its final state in its memo.
    const { memo } = await handle.describe()
    const { outcome, details } = memo ?? {}
    if (typeof outcome !== 'string') return ending
    return { ...ending, message: outcome, ...(isRecord(details) && { details }) }
  }
}

const phases: Readonly<Record<EndType, Exclude<RunPhase, 'done'>>> = {
  InputError: 'failed',
  ClusterLocked: 'failed',
  RunFailed: 'failed',
  RunAborted: 'aborted',
  RunRolledBack: 'rolledBack',
  InternalError: 'failed',
}

function endingOf(error: unknown): RunEnding | undefined {
  if (!(error instanceof Error) || error.name !== 'WorkflowFailedError') return undefined
  const { cause } = error
  if (!(cause instanceof Error)) return { phase: 'failed', type: 'InternalError', message: error.message }
  switch (cause.name) {
    case 'CancelledFailure':
      return { phase: 'cancelled', type: 'Cancelled', message: 'Cancelled.' }
    case 'TerminatedFailure':
      return { phase: 'failed', type: 'Terminated', message: terminated(cause.message) }
    case 'TimeoutFailure':
      return { phase: 'failed', type: 'TimedOut', message: `Temporal stopped the run: ${cause.message}.` }
    default:
      return applicationEnding(cause)
  }
}

function applicationEnding(cause: Error): RunEnding {
  const { type, details } = cause instanceof ApplicationFailure ? cause : { type: undefined, details: [] }
  const known = isEndType(type) ? type : 'InternalError'
  const first: unknown = details?.[0]
  return {
    phase: phases[known],
    type: known,
    message: cause.message,
    ...(typeof first === 'object' && first !== null ? { details: first } : {}),
  }
}

const isEndType = (type: unknown): type is EndType => typeof type === 'string' && Object.hasOwn(phases, type)

const terminated = (reason: string): string =>
  `Terminated in Temporal by an unknown user${reason === '' || reason === 'Workflow execution terminated' ? '' : ` (${reason})`}. The step in progress may be incomplete.`
