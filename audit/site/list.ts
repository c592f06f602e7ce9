import { identityText } from '../../dsl/policy/person.ts'
import { recoveryInShort } from '../../views/recovery.ts'
import { htmlTable } from '../report/document.ts'
import { type Content, html, type Markup } from '../report/markup.ts'
import { counted, lasted, moment } from '../report/times.ts'
import { truncatedWithCount } from '../report/visible.ts'
import { badge, integrityLabels, outcomeLabel, outcomes, sealText } from '../report/words.ts'
import { type ListedRun, listVerifiedRuns } from '../report/listed.ts'
import { runDurationMs } from '../record/duration.ts'
import { doubtText } from '../report/verdict.ts'
import { isTampered } from '../verify/integrity.ts'
import { verdictHtml } from './verdict.ts'
import type { RunQuery } from '../record/store.ts'
import { field, page, runPath, dateFields } from './frame.ts'
import type { Query } from './request.ts'
import type { SiteResponse } from './response.ts'
import type { RunPages } from './run.ts'

/** Lists runs, newest first. The filter is part of the URL so that it can be bookmarked and shared. */
export async function listPage({ auditor }: RunPages, query: Query): Promise<SiteResponse> {
  const listed = await listVerifiedRuns(auditor, { ...runQuery(query), limit: runsAPage })
  const { runs, total, next } = listed
  const paged = query.text('after') !== undefined
  const filtered = filters.some((name) => query.text(name) !== undefined)
  return page('Runs', [
    verdictHtml(listed),
    filterForm(query, filtered),
    html`<p role="status">
      ${counted(total, filtered ? 'matching run' : 'run')}${paged ? ', showing older runs' : ''}
    </p>`,
    runs.length === 0
      ? html`<p class="muted">
          ${filtered ? 'Change the filter to find other runs.' : 'Nothing has been recorded yet.'}
        </p>`
      : html`<form action="/compare">
          ${htmlTable('Runs, newest first', heads, runs.map(row), 'cards dense')}
          <p>
            <button>Compare two selected runs</button>
          </p>
        </form>`,
    html`<nav class="pages" aria-label="Pages">
      ${paged && html`<a href="${query.with('/runs', { after: undefined })}">Newest runs</a> `}
      ${next !== undefined && html`<a href="${query.with('/runs', { after: next })}" rel="next">Older runs</a>`}
    </nav>`,
  ])
}

const runsAPage = 50
const heads = ['Compare', 'Started (UTC)', 'Run', 'Cluster', 'Started by', 'Outcome', 'Duration', 'Sealed']

/** Reads the filter from the form's fields and ignores invalid dates. */
export function runQuery(query: Query): RunQuery {
  const until = dayMs(query.text('until'))
  return {
    cluster: query.text('cluster'),
    runbook: query.text('runbook'),
    person: query.text('person'),
    outcome: query.text('outcome'),
    text: query.text('text'),
    after: query.text('after'),
    sinceMs: dayMs(query.text('since')),
    untilMs: until === undefined ? undefined : until + 86_400_000,
  }
}

const filters = ['text', 'cluster', 'runbook', 'person', 'outcome', 'since', 'until'] as const

function dayMs(text = ''): number | undefined {
  const ms = /^\d{4}-\d\d-\d\d$/.test(text) ? Date.parse(`${text}T00:00:00Z`) : Number.NaN
  return Number.isNaN(ms) ? undefined : ms
}

function filterForm(query: Query, filtered: boolean): Markup {
  const chosen = query.text('outcome') ?? ''
  return html`<form class="filter" role="search" aria-label="Filter runs">
    ${field(query, 'text', 'Text')} ${field(query, 'cluster', 'Cluster')}
    ${field(query, 'runbook', 'Runbook')} ${field(query, 'person', 'Started or decided by')}
    <div>
      <label for="outcome">Outcome</label>
      <select id="outcome" name="outcome">
        <option value="">any</option>
        ${Object.entries(outcomes).map(([name, { word }]) =>
          name === chosen
            ? html`<option value="${name}" selected>${word}</option>`
            : html`<option value="${name}">${word}</option>`,
        )}
      </select>
    </div>
    ${dateFields(query)}
    <div>
      <button>Filter</button>
      ${filtered && html` <a href="/runs">Show all</a>`}
    </div>
  </form>`
}

function row(listed: ListedRun): Content {
  const { run, workflow, beganMs, began, ended, hold, changed, recovery, integrity, doubts = [] } = listed
  const [requester, ms] = [listed.requester ?? began, runDurationMs(listed)]
  const title = began?.title ?? began?.runbook ?? workflow
  return html`<tr>
    <td>
      ${!changed && html`<input type="checkbox" name="run" value="${run}" aria-label="Compare ${title}, ${workflow}" />`}
    </td>
    <td class="w">${Number.isNaN(beganMs) ? '–' : moment(beganMs)}</td>
    <th scope="row">
      ${run === '' ? title : html`<a href="${runPath(run)}">${title}</a>`}
      ${title !== workflow && html`<div class="under mono">${workflow}</div>`}
      ${began?.reason && html`<div class="under">Reason: ${truncatedWithCount(began.reason, 200)}</div>`}
      ${doubts.slice(0, 1).map((one) => html`<div class="under bad">${doubtText(one)}</div>`)}
      ${recovery && html`<div class="under">${recoveryInShort(recovery)}</div>`}
    </th>
    <td class="name" data-of="Cluster:">${began?.cluster ?? '–'}</td>
    <td class="name" data-of="By:">${requester ? identityText(requester) : '–'}</td>
    <td>
      ${badge(isTampered(integrity) ? integrityLabels[integrity] : outcomeLabel(ended?.outcome ?? 'open'))}
    </td>
    <td class="w" data-of="Duration:">${ms === undefined ? '–' : lasted(ms)}</td>
    <td data-of="Sealed:" class="${changed === true ? 'bad state' : listed.unknownKey ? 'warn state' : ''}">
      ${sealText(listed)}${hold === undefined ? '' : `, on hold: ${hold}`}
    </td>
  </tr>`
}
