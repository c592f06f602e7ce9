import type { Anchors } from '../verify/anchor.ts'
import type { Archive } from '../record/archive.ts'
import { seal } from '../verify/seal.ts'
import type { SealKey } from '../verify/seal-key.ts'

/** Seals runs and sends the checkpoints to the anchors. */
export interface Sealing {
  /** Seals a run, unless it is already sealed. Throws `StoreError`. */
  seal(run: string): Promise<void>
  /**
   * Sends each anchor the checkpoints that it is missing. Once a minute, also checks for checkpoints added by other
   * processes, such as `audit hold`. Returns an error message for each anchor that failed.
   */
  publish(): Promise<readonly string[]>
}

export function createSealing(store: Archive, key: SealKey, anchors: Anchors): Sealing {
  /** Initially true, because an earlier process may have died between sealing and publishing. */
  let pending = true
  let publishedMs = 0
  return {
    async seal(run) {
      if ((await seal(store, run, key)) !== undefined) pending = true
    },
    async publish() {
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
