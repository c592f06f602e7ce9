import type { RunLock } from '../../dsl/program/lock.ts'
import type { Json, Program, Quorum } from '../../dsl/program/program.ts'
import type { RunIdentity, StepResult } from './ports.ts'

/** The contract of the preflight, which checks the preconditions of all changes before the first one. Types only. */

/** The steps that have ended, by path. Their actions are not performed again. */
export type EndedSteps = Readonly<Record<string, Pick<StepResult, 'status' | 'output'>>>

/** Input of the activity `quorate.preflight`, which returns a list of `UnmetPrecondition`. It changes nothing. */
export interface PreflightRequest {
  readonly run: RunIdentity
  readonly program: Program
  readonly inputs: Readonly<Record<string, Json>>
  /** Missing in requests of older workers. */
  readonly by?: string
  /** See `LoadedRun`. */
  readonly inventory?: Readonly<Record<string, Json>> | undefined
  readonly startedAt: string
  readonly ended: EndedSteps
  /** What a run without a cluster locks. */
  readonly lock?: RunLock | undefined
  /** Also check the changes that the run can do without. */
  readonly optionalToo?: true
}

/** A change that a run will make, as far as it is known before the first one. */
export interface UpcomingChange {
  readonly step: string
  readonly summary: string
  /** Missing for manual work. */
  readonly action?: string
  /** The inputs that are known. */
  readonly with: Readonly<Record<string, Json>>
  /** The names of the other inputs. */
  readonly unknown: readonly string[]
  readonly quorum: Quorum
  /** The run may do without the change: its condition is not known yet, or it can be skipped, rescued or ignored. */
  readonly optional: boolean
}
