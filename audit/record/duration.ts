import type { RunRow } from './store.ts'

/** Returns how long a run took, without a scheduled run's wait. Undefined if it has not ended, or its time never came. */
export function runDurationMs({ began, ended, launchedMs }: RunRow): number | undefined {
  const fromMs = began?.scheduled ? launchedMs : ended?.startedMs
  return ended && fromMs !== undefined ? Math.max(0, ended.endedMs - fromMs) : undefined
}
