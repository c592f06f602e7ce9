import type { Recovery } from '../../views/recovery.ts'
import { type Archive, inSnapshot } from '../record/archive.ts'
import { hasUnknownKey, type RunRow } from '../record/store.ts'
import type { VerifyOptions } from '../verify/verify.ts'
import { verifyRun } from '../verify/verify-one.ts'
import { readRecovery } from './build.ts'
import { readers } from '../plugins.ts'

/** A run in a list, with additional details that require reading its events. */
export interface ListedRun extends RunRow {
  /** True if the run has been tampered with. Absent with `unknownKey`, or if the list has too many events to verify. */
  readonly changed?: boolean
  /** Set if the key of a seal is known only from the audit log. */
  readonly unknownKey?: true
  /** Set if the audit log lacks steps of the run. */
  readonly incomplete?: true
  readonly recovery?: Recovery | undefined
}

/** The maximum number of events to verify for one list or page. More would take too long. */
export const maxEventsVerifiedAtOnce = 20_000

export const mayRecover = ({ began }: RunRow): boolean =>
  began?.recovers === true || readers.some((one) => one.releasedRecoveries?.test(began?.runbook ?? ''))

/** Verifies the runs in list order, up to the event limit, and reads the metrics of recoveries. Throws `StoreError`. */
export const examineRuns = (store: Archive, rows: readonly RunRow[], options?: VerifyOptions) =>
  inSnapshot(store, (view) => examineEach(view, rows, options))

async function examineEach(
  store: Archive,
  rows: readonly RunRow[],
  options?: VerifyOptions,
): Promise<readonly ListedRun[]> {
  const listed: ListedRun[] = []
  let left = maxEventsVerifiedAtOnce
  for (const row of rows) {
    const fits = row.events <= left
    if (fits) left -= row.events
    const verified = fits ? await verifyRun(store, row.run, options) : undefined
    const isIncomplete = verified
      ? verified.notes.some(({ incomplete }) => incomplete)
      : (await store.eventsNamed(row.run, ['record.incomplete'])).length > 0
    listed.push({
      ...row,
      ...(verified && (hasUnknownKey(verified) ? { unknownKey: true } : { changed: !verified.ok })),
      ...(isIncomplete && { incomplete: true }),
      ...(mayRecover(row) && { recovery: await readRecovery(store, row.run) }),
    })
  }
  return listed
}
