import type { RunPhase } from '../workflows/contract/ports.ts'

/** The phases of a run in words. */
export const phaseWords: Readonly<Record<RunPhase, string>> = {
  starting: 'starting',
  queued: 'queued',
  running: 'running',
  paused: 'paused',
  waiting: 'waits for a decision',
  rollingBack: 'rolling back',
  done: 'done',
  rolledBack: 'rolled back',
  aborted: 'aborted',
  cancelled: 'cancelled',
  failed: 'failed',
}

/** The state of a run in words; "" if it is not known. */
export const stateWords = ({
  phase,
  terminated,
}: {
  readonly phase?: RunPhase
  readonly terminated?: true
}): string => (terminated ? 'terminated' : phase === undefined ? '' : phaseWords[phase])
