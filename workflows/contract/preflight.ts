import type { RunLock } from '../../dsl/program/lock.ts'
import type { Json, Program, Quorum } from '../../dsl/program/program.ts'
import type { RunIdentity, StepResult } from './ports.ts'

/** The contract for the preflight, which checks the preconditions of all changes before making any. Types only. */

/** The finished steps, by path. Their actions are not performed again. */
export type EndedSteps = Readonly<Record<string, Pick<StepResult, 'status' | 'output'>>>

/** Input of the `quorate.preflight` activity, which returns a list of `UnmetPrecondition`. It changes nothing. */
export interface PreflightRequest {
  readonly run: RunIdentity
  readonly program: Program
  readonly inputs: Readonly<Record<string, Json>>
  /** Missing in requests from older workers. */
  readonly by?: string
  /** See `LoadedRun`. */
  readonly inventory?: Readonly<Record<string, Json>> | undefined
  readonly startedAt: string
  readonly ended: EndedSteps
  /** The lock for a run without a cluster. */
  readonly lock?: RunLock | undefined
  /** Also checks optional changes. */
  readonly optionalToo?: true
  /** Set if a closed maintenance window refuses the run. `atMs` defaults to now. */
  readonly windows?: { readonly atMs?: number | undefined } | undefined
}

/** A change that a run will make, as far as it is known before the first change. */
export interface UpcomingChange {
  readonly step: string
  readonly summary: string
  /** Missing for manual work. */
  readonly action?: string
  /** The inputs that are known. */
  readonly with: Readonly<Record<string, Json>>
  /** The names of the inputs that are not known yet. */
  readonly unknown: readonly string[]
  readonly quorum: Quorum
  /** The run might not need this change: its condition is not known yet, or it can be skipped, rescued or ignored. */
  readonly optional: boolean
  /** Not needed now, but an earlier change may alter that. Nothing is known about its inputs. */
  readonly isDormant?: true
}
