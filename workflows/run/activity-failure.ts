import { type ActivityFailure, ApplicationFailure, TimeoutFailure } from '@temporalio/common'
import { type ClusterStatus, clusterStatusIn } from '../../dsl/inventory/member-status.ts'
import { harmIn } from '../../dsl/program/harm.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { StepFailure } from '../interpreter/failure.ts'
import type { FailureKind } from '../contract/ports.ts'

/** Converts an activity failure to a step failure. If a change reported no result, its outcome is `unknown`. */
export function stepFailure({ cause }: ActivityFailure, isRead: boolean): StepFailure {
  const kind = isRead ? 'failed' : 'unknown'
  if (cause instanceof ApplicationFailure) {
    const { kind: reportedKind = kind, ...details } = reported(cause)
    return new StepFailure(reportedKind, cause.message, details)
  }
  if (cause instanceof TimeoutFailure) {
    return new StepFailure(
      kind,
      `no worker reported a result (${cause.timeoutType ?? 'unknown'} timeout, after all retries); check that a worker is running`,
    )
  }
  return new StepFailure(kind, cause?.message ?? 'the activity failed without reporting a reason')
}

/** Returns the members as they were seen by the guard that refused, or by the gate that timed out. */
export const lastSight = ({ cause }: ActivityFailure): ClusterStatus | undefined =>
  cause instanceof ApplicationFailure ? clusterStatusIn(cause.details?.[0]) : undefined

const kinds: Readonly<Record<string, FailureKind>> = {
  InputError: 'refused',
  RefusedError: 'refused',
  ActionError: 'failed',
  UnknownOutcomeError: 'unknown',
}

/** The types of the errors that actions report. Temporal must not retry them. */
export const actionErrorTypes = Object.keys(kinds)

/** Extracts the failure kind and refusal details, if the action reported them. */
function reported({ details, type }: ApplicationFailure) {
  const { kind, code, guard, needs } = recordOf(details?.[0])
  const isKind = kind === 'failed' || kind === 'unknown' || kind === 'refused'
  return {
    kind: isKind ? kind : kinds[type ?? ''],
    code: typeof code === 'string' ? code : undefined,
    guard: typeof guard === 'string' ? guard : undefined,
    needs: harmIn(needs),
  }
}
