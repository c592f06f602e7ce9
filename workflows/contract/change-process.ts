import type { SeeRequest } from '../../dsl/inventory/seen-members.ts'
import type { ActionRequest, RunIdentity } from './ports.ts'

/** The activities for a team's change process: hooks, maintenance windows and freezes. Types only. */

/** Input of the `quorate.standing` activity, which returns a `MembersSeen`. */
export interface StandingRequest extends SeeRequest {
  readonly run: RunIdentity
}

/** Input of the `quorate.assess` activity, which checks a change as its step would, and stops short of making it. */
export interface AssessRequest {
  readonly action: string
  readonly request: ActionRequest
}

/** Input of the `quorate.window` activity, which returns when changes are allowed or the reason against them changes. */
export interface WindowRequest {
  readonly run: RunIdentity
  readonly hosts: readonly string[]
}
