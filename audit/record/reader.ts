import type { Availability } from '../../views/availability.ts'
import type { Recovery } from '../../views/recovery.ts'
import type { AuditEvent } from './event.ts'

type Output = Readonly<Record<string, unknown>>

/** Reads the events of a plugin's actions for reports and metrics, including the events of earlier releases. */
export interface RunReader {
  /** Starts collecting the figures of a recovery from one run. */
  readonly collectRecovery?: () => {
    add(event: AuditEvent, atMs: number): void
    recovery(
      now: string,
      availability: Availability | undefined,
      earlier: readonly QuorumEvidence[],
    ): Recovery | undefined
  }
  readonly collectRestored?: () => { add(event: AuditEvent): void; restored(): RestoredData | undefined }
  /** The actions that restore data while the cluster has quorum. */
  readonly restoringActions?: readonly string[]
  /** The actions that read a backup in full, and record its damage if they fail. */
  readonly readsBackups?: readonly string[]
  /** Returns the state of the quorum, if an action's output proves it. */
  readonly quorumIn?: (action: string | undefined, output: unknown) => QuorumEvidence['state'] | undefined
  /** The runbooks of recoveries from releases that did not set `recovers` in `run.began`. */
  readonly releasedRecoveries?: RegExp
  /** The actions that can change the members without being disruptive. */
  readonly changesMembers?: RegExp
  /** True if an output shows that the cluster changed without the run. */
  readonly showsChange?: (action: string | undefined, output: Output) => boolean
  /** Returns the members if an output shows a cluster without quorum. */
  readonly membersWithoutQuorum?: (
    action: string | undefined,
    output: unknown,
  ) => readonly MemberState[] | undefined
  /** By action: the fact that its output can establish. */
  readonly upkeep?: Readonly<Record<string, UpkeepSource>>
}

/** Another run's observation of the quorum, made between `fromMs` and `atMs`. */
export interface QuorumEvidence extends Readonly<Record<'fromMs' | 'atMs', number>> {
  /** `stopped`: the run stopped a healthy cluster. `forced`: it stopped an unhealthy one. */
  readonly state: 'held' | 'lost' | 'stopped' | 'forced'
  readonly workflow: string
  /** Infinity while that run is active. */
  readonly endedMs: number
}

/** Data that a run restored without replacing the cluster. A count is absent if it is unknown. */
export interface RestoredData {
  readonly kind: 'keys' | 'keys-undone' | 'data-put-back'
  readonly keys?: number | undefined
  readonly overwritten?: number | undefined
}

export interface UpkeepSource {
  readonly kind: 'backup' | 'drill' | 'certificates'
  readonly read: (output: Output) => { readonly atMs?: number; readonly endsMs?: number } | undefined
}

export interface MemberState {
  readonly name: string
  readonly host: string
  readonly version: string
  readonly learner: boolean
  readonly leads: boolean
  /** The member is known to be serving clients. */
  readonly serves: boolean
  /** The member did not respond, so it may or may not be serving. */
  readonly unknown?: boolean
  readonly healthy: boolean
  readonly why: string
}
