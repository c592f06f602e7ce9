import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { Availability } from '../../../views/availability.ts'
import type { Environment } from './environment.ts'
import type { BackupVerdict } from '../../../views/backup-verdict.ts'

/**
 * The time up to which each destination has stored every change, keyed by host. A destination is omitted until its
 * changes have a known base snapshot.
 */
export type CompleteUntilTimes = Readonly<Record<string, number>>

export interface ContinuousPorts {
  readonly environment: Environment
  readonly signal: AbortSignal
  /** Called every second. */
  onProgress(whole: CompleteUntilTimes): void
  /** Called after each look at the backups. */
  onVerdict(verdict: BackupVerdict): void
  /** The problems that have been raised and not resolved, also by another worker. */
  openProblems(): readonly string[]
  /** Called repeatedly while a problem persists. `problem` is a key that is unique within the cluster. */
  raise(problem: string, text: string): void
  /** True while a run holds the cluster's lock. */
  isLocked(): Promise<boolean>
  /** Called repeatedly while the problem is absent. */
  resolve(problem: string, text: string): void
  /** False while another worker may be handling the cluster. In that case, this worker only stores changes. */
  isAlone(): boolean
  /** Starts a run of the system's backup runbook. Returns false if another run is active on the cluster. */
  takeSnapshot(reason: string): Promise<boolean>
}

/** The state of a host under `leftOut`. `approved`: it is back, and that recovery's approval covers fencing it. */
export type LeftOutVerdict =
  | { readonly is: 'away' }
  | { readonly is: 'fenced' }
  | { readonly is: 'approved'; readonly recovery: string }
  | { readonly is: 'problem'; readonly code: string; readonly why: string }

export interface ProbeOptions {
  /** Has separate connections, so that the probe does not interfere with the run's steps. */
  readonly environment: Environment
  readonly signal: AbortSignal
  /** Reads the cluster from the current inventory. */
  clusterNow(): Promise<Cluster>
  readonly cluster: string
  /** The ID of the run. The probe writes the key `quorate/probe/RUN`. */
  readonly run: string
  readonly before: Availability | undefined
}

export interface RunningProbe {
  figures(): Availability
  /** `tidy` also removes what the probe wrote. */
  stop(options: { readonly tidy: boolean }): Promise<Availability>
}
