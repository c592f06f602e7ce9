import type { Archive, CheckpointContext } from '../record/archive.ts'
import { signed } from '../record/chain.ts'
import type { SealKey } from './seal-key.ts'
import type { Checkpoint, StoredCheckpoint } from '../record/store.ts'

/**
 * Seals a run by signing the events recorded so far. The seal becomes the next checkpoint in the chain shared by all
 * runs. Returns undefined if the run does not exist or all of its events are already sealed. Throws `StoreError`.
 */
export function seal(archive: Archive, run: string, key: SealKey): Promise<StoredCheckpoint | undefined> {
  return archive.addCheckpoint(run, (context) => {
    const last = context.before.findLast(({ kind }) => kind === 'sealed')
    if (context.head === undefined || last?.head === context.head.hash) return undefined
    return nextCheckpoint(context, run, key, { kind: 'sealed', listing: context.listing })
  })
}

/**
 * Signs the next checkpoint for a run. The checkpoint covers the run's events. If the events were removed, it covers
 * the same events as the run's previous checkpoint. Returns undefined if the run has no events and no checkpoints.
 */
export function nextCheckpoint(
  { n, prev, head, before }: CheckpointContext,
  run: string,
  key: SealKey,
  purpose: Pick<Checkpoint, 'kind' | 'reason' | 'by' | 'listing'>,
): StoredCheckpoint | undefined {
  const last = before.at(-1)
  const covered =
    head === undefined
      ? last && { workflow: last.workflow, seq: last.seq, head: last.head }
      : { workflow: head.workflow, seq: head.seq, head: head.hash }
  if (covered === undefined) return undefined
  return signed({ v: 1, n, at: new Date().toISOString(), prev, run, ...covered, ...purpose }, key.sign)
}
