import type { Archive } from '../record/archive.ts'
import type { StoredCheckpoint } from '../record/store.ts'

/** An external destination that receives copies of the audit log's checkpoints. */
export interface AnchorTarget {
  /** The target as written in the setting. */
  readonly name: string
  /**
   * Returns the number of the target's last checkpoint, or 0 if there are no checkpoints. Throws if the target belongs
   * to another audit log.
   */
  last(archive: Archive): Promise<number>
  /** Resolves once the checkpoints are delivered. A checkpoint may be delivered more than once. */
  put(checkpoints: readonly StoredCheckpoint[]): Promise<void>
}
