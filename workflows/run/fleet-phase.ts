import { defineSignal, getExternalWorkflowHandle } from '@temporalio/workflow'
import type { RunPhase } from '../contract/ports.ts'

/** The phase of a run. Each phase change is signaled to the run's fleet. */
export interface PhaseOfRun {
  /** The workflow ID of the run. */
  readonly run: string
  readonly phase: RunPhase
}

export const phaseOfRun = defineSignal<[PhaseOfRun]>('quorate.phase')

/** Signals a run's phase to its fleet. Ignores errors, because the fleet may already have finished. */
export function signalFleet(fleet: string, said: PhaseOfRun): void {
  getExternalWorkflowHandle(fleet)
    .signal(phaseOfRun, said)
    .catch(() => undefined)
}
