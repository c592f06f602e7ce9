import { type Archive, inSnapshot } from '../record/archive.ts'
import type { AuditEvent, EventName } from '../record/event.ts'
import type { Verification } from '../record/store.ts'
import { verify, type VerifyOptions } from './verify.ts'

/**
 * Verifies one run in a store as if it were a bundle: only its own events, blobs, checkpoints and anchors. An `Auditor`
 * also detects missing checkpoints. Throws `StoreError`.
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
        checkpointRows: () => archive.checkpointRows(run),
        blobRows: () => archive.blobRows(run),
      },
      options,
    ),
  )
}

/** Reads the events of a run that have one of these names, or none if the run was tampered with. */
export const readIntactEvents = (
  store: Archive,
  run: string,
  names: readonly EventName[],
): Promise<readonly AuditEvent[]> =>
  inSnapshot(store, async (view) =>
    (await verifyRun(view, run)).wrong.length > 0 ? [] : view.eventsNamed(run, names),
  )
