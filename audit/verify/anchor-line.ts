import { orElse } from '../../dsl/util/attempt.ts'
import type { Archive } from '../record/archive.ts'
import { fingerprint } from './seal-key.ts'
import { checkpointKinds, type StoredCheckpoint } from '../record/store.ts'

/** A copy of a checkpoint, stored outside the audit log. */
export interface Anchor {
  readonly n: number
  readonly kind: string
  readonly run: string
  readonly seq: number
  /** The hash of the run's last event. */
  readonly head: string
  /** The hash of the checkpoint. */
  readonly hash: string
  /** The fingerprint of the key that signed the checkpoint. */
  readonly key: string
  readonly signature: string
}

/** Formats a checkpoint as a human-readable line that `readAnchors` can find in any surrounding text. */
export function anchorLine({ checkpoint, hash, signature, publicKey }: StoredCheckpoint): string {
  const { n, kind, run, seq, head } = checkpoint
  return `quorate-anchor v1 n=${n} kind=${kind} run=${encodeURIComponent(run)} seq=${seq} head=${head} hash=${hash} key=${fingerprint(publicKey)} signature=${signature}`
}

/** Finds all anchors in text such as an anchor file, a system log or a chat export. */
export function readAnchors(text: string): Anchor[] {
  return [...text.matchAll(pattern)].map((match) => {
    const [, n, kind = '', run = '', seq, head = '', hash = '', key = '', signature = ''] = match
    return { n: Number(n), kind, run: decoded(run), seq: Number(seq), head, hash, key, signature }
  })
}

const pattern = new RegExp(
  String.raw`quorate-anchor v1 n=(\d{1,15}) kind=(${checkpointKinds.join('|')}) run=(\S{1,3000}) seq=(\d{1,15}) head=([0-9a-f]{64}) hash=([0-9a-f]{64}) key=([0-9a-f]{64}) signature=([A-Za-z0-9+/]{86}==)`,
  'g',
)

const decoded = (run: string): string => orElse(() => decodeURIComponent(run), run)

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
