import type { Recovery } from '../../views/recovery.ts'
import type { Archive } from '../record/archive.ts'
import type { RunRow } from '../record/store.ts'
import type { VerifyOptions } from '../verify/verify.ts'
import { verifyRun } from '../verify/verify-one.ts'
import { readRecovery } from './build.ts'

/** A run in a list, with what only its events tell. */
export interface ListedRun extends RunRow {
  /** Missing if the list has too many events to verify them at once. */
  readonly changed?: boolean
  readonly recovery?: Recovery | undefined
}

/** Verifying more events would delay a list or a page too much. */
export const mostVerifiedAtOnce = 20_000

/** Released versions do not mark the beginning of a recovery. */
const releasedRecoveries = /^(etcd-recover|etcd-restore-|kubernetes-restore)/

export const mayRecover = ({ began }: RunRow): boolean =>
  began?.recovers === true || releasedRecoveries.test(began?.runbook ?? '')

/** Verifies the runs of a list, the first ones first, and reads the figures of recoveries. Throws `StoreError`. */
export async function examineRuns(
  store: Archive,
  rows: readonly RunRow[],
  options?: VerifyOptions,
): Promise<readonly ListedRun[]> {
  const listed: ListedRun[] = []
  let left = mostVerifiedAtOnce
  for (const row of rows) {
    const fits = row.events <= left
    if (fits) left -= row.events
    listed.push({
      ...row,
      ...(fits && { changed: !(await verifyRun(store, row.run, options)).ok }),
      ...(mayRecover(row) && { recovery: await readRecovery(store, row.run) }),
    })
  }
  return listed
}
