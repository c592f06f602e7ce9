import type { RunSnapshot } from '../../client/run.ts'

/** Shows the state of a run. */
export interface RunRenderer {
  /** Called after each poll. `unreachableSinceMs` is set while Temporal is unreachable. */
  see(run: RunSnapshot | undefined, unreachableSinceMs: number | undefined): void
  /** Idempotent. */
  end(): void
}
