import type { Recovery } from '../../views/recovery.ts'
import type { RunPage, RunQuery, RunRow } from '../record/store.ts'
import { readers } from '../plugins.ts'
import { type Auditor, tamperedMatching } from '../verify/auditor.ts'
import { type Integrity, integrityOf, type TamperedRun } from '../verify/integrity.ts'
import { summaryOnly } from './build.ts'
import type { DoubtfulSource } from './model.ts'
import { readVerifiedReport } from './verified.ts'

/** A run in a list. Of a run that was tampered with, the row has only what its seal signs. */
export interface ListedRun extends RunRow {
  readonly integrity: Integrity
  /** True if the run has been tampered with. Absent with `unknownKey`, or if the list has too many events to verify. */
  readonly changed?: boolean
  /** Set if the key of a seal is known only from the audit log. */
  readonly unknownKey?: true
  /** Set if the audit log lacks steps of the run. */
  readonly incomplete?: true
  readonly recovery?: Recovery | undefined
  readonly doubts?: readonly DoubtfulSource[] | undefined
}

/** The verdict that precedes the rows of every list. */
export interface ListVerdict {
  /** The runs that were tampered with and may belong in the list. */
  readonly tampered: readonly TamperedRun[]
  /** True if any checkpoint has a key that is known only from the audit log. */
  readonly hasUnknownKey: boolean
  /** The number of runs whose absence from the list could not be checked. */
  readonly unchecked: number
}

export type RunList = ListVerdict & Omit<RunPage, 'runs'> & { readonly runs: readonly ListedRun[] }

/** The maximum number of events to verify for one list or page. More would take too long. */
export const maxEventsVerifiedAtOnce = 20_000

export const isReleasedRecovery = (runbook = ''): boolean =>
  readers.some((one) => one.releasedRecoveries?.test(runbook))

export const mayRecover = ({ began }: RunRow): boolean =>
  began?.recovers === true || isReleasedRecovery(began?.runbook)

/**
 * Lists runs and verifies them in list order, up to the event limit. Runs that were tampered with come first.
 * Throws `StoreError`.
 */
export async function listVerifiedRuns(
  auditor: Auditor,
  query: RunQuery,
  { readsRecoveries = true } = {},
): Promise<RunList> {
  const hidden = await auditor.hidden()
  const { runs: rows, total, next } = await auditor.runs(query)
  const onPage: TamperedRun[] = []
  const listed: ListedRun[] = []
  let left = maxEventsVerifiedAtOnce
  for (const row of rows) {
    const isRecovery = readsRecoveries && mayRecover(row)
    const isSuspect = row.isDamaged === true || hidden.runs.some(({ run }) => run === row.run)
    const verifies = row.events <= left || isRecovery || isSuspect
    if (row.events <= left) left -= row.events
    const found = verifies && (await auditor.tampered(row.run))
    if (found) onPage.push(found)
    else listed.push(await examine(auditor, row, verifies, isRecovery))
  }
  const tampered = distinctRuns([...onPage, ...tamperedMatching(auditor, hidden.runs, query)])
  const runs = [...(query.after === undefined ? tampered : onPage).map(tamperedRow), ...listed]
  return {
    tampered,
    hasUnknownKey: auditor.seals.hasUnknownKey,
    unchecked: hidden.unchecked,
    total: Math.max(total, runs.length),
    runs,
    ...(next !== undefined && { next }),
  }
}

export const distinctRuns = (runs: readonly TamperedRun[]): readonly TamperedRun[] => [
  ...new Map(runs.map((one) => [one.run || one.workflow, one])).values(),
]

export const tamperedRow = ({ run, workflow, integrity, beganMs = NaN }: TamperedRun): ListedRun => ({
  ...{ integrity, changed: true, run, workflow, beganMs, events: 0, sealed: 0 },
})

async function examine(
  auditor: Auditor,
  row: RunRow,
  verifies: boolean,
  isRecovery: boolean,
): Promise<ListedRun> {
  const verification = verifies ? await auditor.verify(row.run) : undefined
  const integrity = integrityOf(verification)
  const isIncomplete = verification
    ? verification.notes.some(({ incomplete }) => incomplete)
    : (await auditor.store.eventsNamed(row.run, ['record.incomplete'])).length > 0
  const { recovery, doubts } = (isRecovery && (await readVerifiedReport(auditor, row.run, summaryOnly))) || {}
  return {
    integrity,
    ...row,
    ...(verification && (integrity === 'unknown-key' ? { unknownKey: true } : { changed: false })),
    ...(isIncomplete && { incomplete: true }),
    ...(recovery && { recovery, doubts }),
  }
}
