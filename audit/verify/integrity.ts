import type { RunListing, Verification } from '../record/store.ts'

/**
 * The verdict on a run. `missing` has no events left, `unknown-key` has a seal whose key is known only from the audit
 * log, and `unsealed` has events that no seal covers.
 */
export type Integrity = 'intact' | 'modified' | 'missing' | 'unknown-key' | 'unsealed' | 'unverified'

/** The remaining facts about a run that was tampered with. Absent fields are unknown. */
export interface TamperedRun extends Pick<RunListing, 'runbook' | 'cluster' | 'program'> {
  /** "" if only a gap among the checkpoints shows that a run is missing. */
  readonly run: string
  readonly workflow: string
  readonly integrity: 'modified' | 'missing'
  readonly beganMs?: number
  /** The run had ended by this time. */
  readonly endedMs: number
}

export function integrityOf(verification: Verification | undefined): Integrity {
  if (verification === undefined) return 'unverified'
  const { ok, wrong, notes, events, checkpoints } = verification
  if (wrong.length > 0) return events === 0 ? 'missing' : 'modified'
  if (!ok) return 'unknown-key'
  return checkpoints === 0 || notes.some(({ unsealed }) => unsealed) ? 'unsealed' : 'intact'
}

export const isTampered = (integrity: Integrity | undefined): integrity is 'modified' | 'missing' =>
  integrity === 'modified' || integrity === 'missing'

/** Returns the message for a run that was tampered with. */
export const tamperedText = (workflow: string, integrity: Integrity): string =>
  `${workflow} ${integrity === 'missing' ? 'is missing from' : 'was modified in'} the audit log.`
