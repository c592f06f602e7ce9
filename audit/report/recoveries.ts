import { identityText } from '../../dsl/policy/person.ts'
import { isoTime } from '../../dsl/util/text.ts'
import { causeText, isPlanned, lossText, lostWindow, outageBounds, outageText } from '../../views/recovery.ts'
import type { RunQuery, RunRow, Store } from '../record/store.ts'
import { readReport, summaryOnly } from './build.ts'
import { mayRecover } from './listed.ts'
import type { Archive } from '../record/archive.ts'
import { approversOf } from './people.ts'
import { unknownIfIncomplete } from './words.ts'

/**
 * A recovery or a planned restore in a list. Times are in UTC. `null` means unknown; in `lostFrom` and `lostUntil` it
 * can also mean that no writes were lost.
 */
export type RecoveryRow = Readonly<NonNullable<Awaited<ReturnType<typeof readRow>>>>

export const maxRecoveries = 1000

/** Lists the runs that detected a loss of quorum or restored a cluster, newest first. Throws `StoreError`. */
export async function listRecoveries(store: Archive, query: RunQuery) {
  const kinds = query.among ?? (await store.runKinds())
  const recovering = new Set<string>()
  for (const runbook of new Set(kinds.map((kind) => kind.runbook)))
    if ((await store.runs({ runbook, limit: 20 })).runs.some(mayRecover)) recovering.add(runbook)
  const among = kinds.filter(({ runbook }) => recovering.has(runbook))
  const { limit = maxRecoveries } = query
  const recoveries: RecoveryRow[] = []
  for (let after: string | undefined; ;) {
    const { runs, next } = await store.runs({ ...query, among, after, limit: 200 })
    for (const run of runs.filter(({ ended }) => ended?.outcome !== 'planned')) {
      const row = await readRow(store, run)
      if (row && recoveries.length === limit) return { recoveries, isComplete: false }
      if (row) recoveries.push(row)
    }
    if ((after = next) === undefined) return { recoveries, isComplete: true }
  }
}

async function readRow(store: Store, row: RunRow) {
  const { run, workflow, beganMs, began, requester } = row
  const report = await readReport(store, run, { limits: summaryOnly })
  if (report === undefined) return undefined
  const { recovery, incomplete, answer, decisions } = report
  // The missing steps may have restored data, so every run that was able to is listed.
  if (recovery === undefined && !(incomplete && mayRecover(row))) return undefined
  const { leastMs = null, mostMs = null } = recovery ? outageBounds(recovery) : {}
  const { fromMs, untilMs } = (recovery && lostWindow(recovery)) ?? {}
  return {
    run,
    workflow,
    began: isoTime(beganMs),
    cluster: began?.cluster ?? '',
    planned: recovery ? isPlanned(recovery) : null,
    cause: recovery ? causeText(recovery) : unknownIfIncomplete,
    requester: identityText(requester ?? began ?? { by: '' }),
    approvers: approversOf(decisions),
    outage: recovery ? outageText(recovery) : unknownIfIncomplete,
    outageLeastMs: leastMs,
    outageMostMs: mostMs,
    lost: recovery ? lossText(recovery.source) : unknownIfIncomplete,
    lostFrom: fromMs === undefined ? null : isoTime(fromMs),
    lostUntil: untilMs === undefined ? null : isoTime(untilMs),
    outcome: answer.outcome,
    incomplete: incomplete !== undefined,
  }
}

/** Describes the lost writes, such as `an unknown number of writes, between … and …`. */
export const lostText = ({ lost, lostFrom, lostUntil }: RecoveryRow): string =>
  lostUntil === null
    ? lost
    : `${lost}, ${lostFrom === null ? 'before' : `between ${lostFrom} and`} ${lostUntil}`

const columns = [
  'began',
  'cluster',
  'planned',
  'cause',
  'requester',
  'approvers',
  'outageLeastMs',
  'outageMostMs',
  'lost',
  'lostFrom',
  'lostUntil',
  'outcome',
  'workflow',
  'run',
  'incomplete',
] as const

/** Formats the rows as RFC 4180 CSV. Without the byte order mark, Excel does not detect UTF-8. */
export const recoveriesCsv = (rows: readonly RecoveryRow[]): string =>
  `\uFEFF${[columns, ...rows.map((row) => columns.map((name) => row[name]))].map((cells) => `${cells.map(cellOf).join(',')}\r\n`).join('')}`

/**
 * Escapes a cell. Spreadsheets treat text that starts with certain characters as a formula, and may split a line at a
 * semicolon. Source: OWASP, "CSV Injection". Spreadsheets also convert a name such as `1e5` or `3-4` to a number or a
 * date.
 */
function cellOf(value: RecoveryRow[keyof RecoveryRow]): string {
  if (value === null || typeof value === 'number' || typeof value === 'boolean') return String(value ?? '')
  const text = [value]
    .flat()
    .join(', ')
    .replace(/\p{C}/gu, ' ')
    .replace(/(^|;)(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'")
  return `"${/^[\d\s.,:/eE-]+$/.test(text) ? "'" : ''}${text.replaceAll('"', '""')}"`
}
