import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import type { Values } from '../../dsl/util/json.ts'
import type { ActionCall, ActionRequest, RunIdentity, RunState, StepView } from './ports.ts'

/** The contract for a team's change process: hooks, maintenance windows and freezes. Types only. */

export type SeenMember = Pick<MemberStatus, 'name' | 'host' | 'healthy' | 'serves'>

export interface Standing {
  /** The members in the inventory. */
  readonly members: readonly SeenMember[]
  /** True if too few members are known to serve. */
  readonly isDown: boolean
  /** Set if requested: whether the remedy for an urgent finding is the run's runbook. */
  readonly isRecommended?: boolean
}

/** Input of the `quorate.standing` activity. */
export interface StandingRequest {
  readonly run: RunIdentity
  readonly diagnose?: true
  /** Waits up to `patienceMs` until those of these members that are in the inventory are healthy. */
  readonly awaited?: { readonly members: readonly string[]; readonly patienceMs: number }
}

/** Input of the `quorate.assess` activity, which checks a change as its step would, and stops short of making it. */
export interface AssessRequest {
  readonly action: string
  readonly request: ActionRequest
}

export interface Assessment extends Standing {
  /** The member that the change would take out of service. */
  readonly target?: string
}

/** Input of the `quorate.window` activity, which returns when changes are allowed or the reason against them changes. */
export interface WindowRequest {
  readonly run: RunIdentity
  readonly hosts: readonly string[]
}

/** What the executor must know about a run to decide whether a closed window holds its step back. */
export interface WindowFacts {
  /** Set if the diagnosis recommended the runbook before the run had changed anything. */
  readonly isRepair?: boolean
  /** The hosts and members of the latest disruption. The work on them is finished first. */
  readonly continues?: readonly string[]
}

export interface ProcessPorts {
  /** True if the policy had windows or freezes when this disruptive run started. */
  readonly hasWindows: boolean
  /** The requester's reason, or "". */
  readonly reason: string
  /** Returns null if the change has already been made. Throws `StepFailure` if it would be refused. */
  assess(call: ActionCall): Promise<Assessment | null>
  /** Throws `StepFailure` if there is no observation at all. */
  observe(request: Omit<StandingRequest, 'run'>): Promise<Standing>
  /** The members as the run last saw them. */
  lastSeen(): readonly SeenMember[] | undefined
}

/** A member that is due its `afterMember` hooks once it is healthy. */
export interface OutOfService {
  readonly member: string
  readonly host: string
  readonly wasHealthy: boolean
  /** Set once its `beforeMember` hooks are over: the number of remedies that the run had had by then. */
  readonly readyAt?: number
  readonly outputs: Values
}

/** The lines of a hook among those of the run. The anchor is the path of a step, or "" for the end. */
export interface HookLines {
  readonly side: 'before' | 'after'
  readonly anchor: string
  readonly views: readonly StepView[]
}

/** A hook that has begun, in a series of hooks that has not finished. */
export interface HookProgress {
  readonly path: string
  readonly state?: RunState
  /** Set once it has finished or was skipped. */
  readonly outputs?: Values
}

export interface HookState {
  /** Set from the first change on. Lists the members that are known to be in service, as `NAME@HOST`. */
  readonly inService?: readonly string[]
  /** Set once the `beforeRun` hooks are over, or were left out. */
  readonly outputs?: Values
  readonly wasDown?: true
  readonly out: readonly OutOfService[]
  readonly open: Readonly<Record<string, HookProgress>>
  /** By the hook's path, oldest first. */
  readonly lines: Readonly<Record<string, HookLines>>
  readonly warnings: readonly string[]
}
