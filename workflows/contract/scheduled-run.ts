import type { Values } from '../../dsl/util/json.ts'
import type { DecisionEntry } from './evidence-entry.ts'
import type { Approval, RunIdentity } from './ports.ts'
import type { LoadedRun } from './run-api.ts'

/** The contract for a run that is approved now and starts later. Types only. */

/** A question that was approved before the run started. */
export interface EarlierApproval {
  /** The number of the question, and when its last approval arrived. */
  readonly ask: number
  readonly atMs: number
  /** The step that the plan foresaw. Missing if only the policy or a change made the run ask. */
  readonly step?: string
  readonly terms: Pick<Approval, 'by' | 'people' | 'notRequester' | 'harm' | 'required'>
  /** The question's text and consequences. */
  readonly shown?: Pick<Approval, 'message' | 'consequences'>
  readonly approvers: readonly Approver[]
}

export type Approver = Pick<
  DecisionEntry,
  'by' | 'comment' | 'door' | 'identity' | 'signer' | 'roles' | 'emergency' | 'update'
>

/** The earlier approvals of a run that has started. */
export interface EarlierApprovals {
  readonly given: readonly EarlierApproval[]
  /** The steps and the kinds of impact for which one has been used. None is used twice. */
  readonly used: readonly string[]
}

/** Input of the `quorate.recheck` activity, which returns `Rechecked` or throws `InputError`. */
export interface RecheckRequest {
  readonly run: RunIdentity
  readonly loaded: LoadedRun
  /** Those of the run's inputs that the requester gave. */
  readonly inputs: Values
  /** The number of questions so far. */
  readonly ask: number
  readonly approvals: readonly Pick<EarlierApproval, 'terms' | 'approvers'>[]
  /** When the approvers expected the run to start. */
  readonly dueMs: number
  /** How the cluster has changed since the plan. */
  readonly seen: readonly string[]
}

export interface Rechecked {
  /** The run as it would be loaded now. */
  readonly loaded: LoadedRun
  /** One sentence each. If there are any, the run must be approved again. */
  readonly changes: readonly string[]
  /** As in `Reload`. */
  readonly difference: readonly string[]
}

export type ChangesAtStart = Omit<Rechecked, 'loaded'>
