import type { Anchors } from '../verify/anchor.ts'
import type { Archive } from '../record/archive.ts'
import { seal } from '../verify/seal.ts'
import type { SealKey } from '../verify/seal-key.ts'

/** Seals runs and sends the checkpoints to the anchors. */
export type Sealing = ReturnType<typeof createSealing>

export function createSealing(store: Archive, key: SealKey, anchors: Anchors) {
  /** Initially true, because an earlier process may have died between sealing and publishing. */
  let pending = true
  let publishedMs = 0
  return {
    /** Seals a run, unless it is already sealed. Throws `StoreError`. */
    async seal(run: string): Promise<void> {
      if ((await seal(store, run, key)) !== undefined) pending = true
    },
    /**
     * Sends each anchor the checkpoints that it is missing. Once a minute, also checks for checkpoints added by other
     * processes, such as `audit hold`. Returns an error message for each anchor that failed.
     */
    async publish(): Promise<readonly string[]> {
      if (!pending && Date.now() - publishedMs < othersEveryMs) return []
      publishedMs = Date.now()
      pending = false
      const problems = await anchors.publish(store)
      pending ||= problems.length > 0
      return problems
    },
  }
}

const othersEveryMs = 60_000
