import { type Column, tableOf } from '../report/document.ts'
import { html } from '../report/markup.ts'
import { listRecoveries, maxRecoveries } from '../report/recoveries.ts'
import { recoveriesCsv } from '../report/recoveries-csv.ts'
import {
  approverCell,
  flagsOf,
  kindNames,
  lossCell,
  outageCell,
  type RecoveryRow,
} from '../report/recovery-row.ts'
import { counted, moment } from '../report/times.ts'
import { badge, outcomeLabel } from '../report/words.ts'
import { field, page, runPath, dateFields } from './frame.ts'
import { runQuery } from './list.ts'
import type { Query } from './request.ts'
import type { SiteResponse } from './response.ts'
import type { RunPages } from './run.ts'

/** Lists the recoveries in a date range (default: the last 90 days). With `format`, returns them as a download. */
export async function recoveriesPage({ store, trust }: RunPages, query: Query): Promise<SiteResponse> {
  const asked = runQuery(query)
  const { sinceMs = (asked.untilMs ?? Date.now()) - 90 * 86_400_000 } = asked
  const listed = await listRecoveries(store, { ...asked, sinceMs }, trust)
  const { recoveries, isComplete } = listed
  const format = query.text('format')
  if (format === 'csv')
    return { type: 'text/csv; charset=utf-8', body: recoveriesCsv(recoveries), saveAs: 'recoveries.csv' }
  if (format === 'json')
    return { type: 'application/json', body: JSON.stringify(listed, null, 2), saveAs: 'recoveries.json' }
  return page('Recoveries', [
    html`<form class="filter" role="search" aria-label="Filter recoveries">
        ${field(query, 'cluster', 'Cluster')} ${field(query, 'person', 'Started or decided by')}
        ${dateFields(query)}
        <div><button>Filter</button></div>
      </form>
      <p role="status">
        ${counted(recoveries.length, 'recovery', 'recoveries')} since ${moment(sinceMs).slice(0, 10)}.
        ${!isComplete && `Only the newest ${maxRecoveries} are listed. Narrow the date range.`} Download as
        <a href="${query.with('/recoveries', { format: 'csv' })}">CSV</a> or
        <a href="${query.with('/recoveries', { format: 'json' })}">JSON</a>.
      </p>`,
    recoveries.length > 0 && tableOf('Recoveries, newest first', recoveries, columns, 'cards'),
    html`<p class="note">
      Each figure is the best estimate. If lost writes could not be counted, the figure is the time span in
      which they were made. The reports and the downloads have the bounds and the evidence.
    </p>`,
  ])
}

const columns: readonly Column<RecoveryRow>[] = [
  ['Started (UTC)', (row) => html`<a href="${runPath(row.run)}">${moment(Date.parse(row.began))}</a>`, 'key'],
  ['Cluster', (row) => row.cluster],
  ['Kind', (row) => kindNames[row.kind], 'short'],
  ['Flags', (row) => flagsOf(row).map((flag) => [badge(flag), ' '])],
  ['Outage', outageCell, 'number'],
  ['Lost writes', lossCell, 'number'],
  ['Requester', (row) => row.requester],
  ['Approver', approverCell],
  ['Outcome', (row) => badge(outcomeLabel(row.outcome)), 'short'],
]
