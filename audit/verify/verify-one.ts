import { type Archive, inSnapshot } from '../record/archive.ts'
import type { Verification } from '../record/store.ts'
import { checkpointRow } from './verify-checkpoints.ts'
import { verify, type VerifyOptions } from './verify.ts'

/**
 * Verifies one run in a store as if it were a bundle: only its own events, blobs, checkpoints and anchors. To detect
 * missing checkpoints of other runs, call `verify` on the whole store. Throws `StoreError`.
 */
export function verifyRun(store: Archive, run: string, options: VerifyOptions = {}): Promise<Verification> {
  return inSnapshot(store, (archive) =>
    verify(
      {
        run,
        async *keys() {
          yield run
        },
        eventRows: () => archive.eventRows(run),
        async *checkpointRows() {
          for await (const checkpoint of archive.checkpoints(run)) yield checkpointRow(checkpoint)
        },
        blobRows: () => archive.blobRows(run),
      },
      options,
    ),
  )
}
