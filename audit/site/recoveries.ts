import { type Column, tableOf } from '../report/document.ts'
import { type Content, html } from '../report/markup.ts'
import { maxRecoveries, readRecoveries } from '../report/recoveries.ts'
import { recoveriesCsv } from '../report/recoveries-csv.ts'
import {
  approverCell,
  flagsOf,
  kindNames,
  lossCell,
  outageCell,
  outcomeCell,
  type RecoveryRow,
} from '../report/recovery-row.ts'
import { counted, moment } from '../report/times.ts'
import { badge } from '../report/words.ts'
import { messageHtml } from '../report/prose.ts'
import { doubtText } from '../report/verdict.ts'
import { truncatedWithCount } from '../report/visible.ts'
import { verdictHtml } from './verdict.ts'
import { field, page, runPath, dateFields } from './frame.ts'
import { runQuery } from './list.ts'
import type { Query } from './request.ts'
import type { SiteResponse } from './response.ts'
import type { RunPages } from './run.ts'

/** Lists the recoveries in a date range (default: the last 90 days). With `format`, returns them as a download. */
export async function recoveriesPage({ auditor }: RunPages, query: Query): Promise<SiteResponse> {
  const asked = runQuery(query)
  const { sinceMs = (asked.untilMs ?? Date.now()) - 90 * 86_400_000 } = asked
  const listed = await readRecoveries(auditor, { ...asked, sinceMs })
  const { recoveries, isComplete } = listed
  const format = query.text('format')
  if (format === 'csv')
    return { type: 'text/csv; charset=utf-8', body: recoveriesCsv(recoveries), saveAs: 'recoveries.csv' }
  if (format === 'json')
    return { type: 'application/json', body: JSON.stringify(listed, null, 2), saveAs: 'recoveries.json' }
  const { length: tampered } = listed.tampered
  return page('Recoveries', [
    verdictHtml(listed),
    html`<form class="filter" role="search" aria-label="Filter recoveries">
        ${field(query, 'cluster', 'Cluster')} ${field(query, 'person', 'Started or decided by')}
        ${dateFields(query)}
        <div><button>Filter</button></div>
      </form>
      <p role="status">
        ${counted(recoveries.length - tampered, 'recovery', 'recoveries')} since
        ${moment(sinceMs).slice(0, 10)}${tampered > 0 && `, and up to ${tampered} more that cannot be verified`}.
        ${!isComplete && `Only the newest ${maxRecoveries} are listed. Narrow the date range.`} Download as
        <a href="${query.with('/recoveries', { format: 'csv' })}">CSV</a> or
        <a href="${query.with('/recoveries', { format: 'json' })}">JSON</a>.
      </p>`,
    recoveries.length > 0 && tableOf('Recoveries, newest first', recoveries, columns, 'cards wide'),
    html`<p class="note">
      Each figure is the best estimate. If lost writes could not be counted, the figure is the time span in
      which they were made. The reports and the downloads have the bounds and the evidence.
    </p>`,
  ])
}

function runCell({ run, workflow, began, summary, reason, doubts }: RecoveryRow): Content {
  const name = began === '' ? workflow : moment(Date.parse(began))
  return [
    run === '' ? name : html`<a href="${runPath(run)}">${name}</a>`,
    name !== workflow && html`<div class="under mono">${workflow}</div>`,
    doubts.slice(0, 1).map((one) => html`<div class="under bad">${doubtText(one)}</div>`),
    summary !== '' && html`<div class="under">${messageHtml(truncatedWithCount(summary, 300))}</div>`,
    reason !== '' && html`<div class="under">Reason: ${truncatedWithCount(reason, 200)}</div>`,
  ]
}

const columns: readonly Column<RecoveryRow>[] = [
  ['Started (UTC)', runCell, 'key'],
  ['Flags', (row) => flagsOf(row).map((flag) => [badge(flag), ' '])],
  ['Cluster', (row) => row.cluster],
  ['Kind', (row) => kindNames[row.kind], 'short'],
  ['Outage', outageCell, 'number'],
  ['Lost writes', lossCell, 'number'],
  ['Requester', (row) => row.requester],
  ['Approver', approverCell],
  ['Outcome', (row) => badge(outcomeCell(row)), 'short'],
]
