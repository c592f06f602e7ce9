import { identityText } from '../../dsl/policy/person.ts'
import type { RunEnded } from '../record/event.ts'
import { tableOf } from '../report/document.ts'
import { legendEntry, line } from '../report/html-pictures.ts'
import { type Content, html } from '../report/markup.ts'
import { ticksOf } from '../report/scale.ts'
import { counted, lasted, moment } from '../report/times.ts'
import { badge, outcomeLabel } from '../report/words.ts'
import type { RunRow } from '../record/store.ts'
import { runDurationMs } from '../record/duration.ts'
import { listVerifiedRuns } from '../report/listed.ts'
import { verdictHtml } from './verdict.ts'
import { field, page, runPath, dateFields } from './frame.ts'
import { runQuery } from './list.ts'
import type { Query } from './request.ts'
import type { SiteResponse } from './response.ts'
import type { RunPages } from './run.ts'

type EndedRow = RunRow & { readonly ended: RunEnded }

/** Shows a runbook's run durations over time, or a summary table of all runbooks. */
export async function durationsPage({ auditor }: RunPages, query: Query): Promise<SiteResponse> {
  const { after: _after, ...asked } = runQuery(query)
  const listed = await listVerifiedRuns(auditor, { ...asked, limit: mostRuns }, { readsRecoveries: false })
  const { runs, total } = listed
  const ended = runs
    .filter(
      (run): run is typeof run & EndedRow =>
        runDurationMs(run) !== undefined && run.ended !== undefined && run.ended.outcome !== 'planned',
    )
    .toReversed()
  const runbook = asked.runbook
  const unverified = runs.filter(({ integrity }) => integrity === 'unverified').length
  return page(runbook === undefined ? 'Durations' : `Durations of ${runbook}`, [
    verdictHtml(listed),
    html`<form class="filter" role="search" aria-label="Filter runs">
      ${field(query, 'runbook', 'Runbook')} ${field(query, 'cluster', 'Cluster')} ${dateFields(query)}
      <div><button>Show</button></div>
    </form>`,
    unverified > 0 && html`<p class="note">Not verified on this page: ${counted(unverified, 'run')}.</p>`,
    total > runs.length &&
      html`<p class="note">
        Only the newest ${runs.length} of ${counted(total, 'run')} are included. Change the dates to see older
        ones.
      </p>`,
    ended.length === 0
      ? html`<p class="muted">No finished runs.</p>`
      : runbook === undefined
        ? byRunbook(ended, query)
        : overTime(ended),
  ])
}

const mostRuns = 200

const msOf = (run: EndedRow): number => runDurationMs(run) ?? 0

/** Returns the smallest value that is greater than or equal to the fraction `part` of all values. */
function quantile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.max(0, Math.ceil(part * sorted.length) - 1)] ?? 0
}

function byRunbook(runs: readonly EndedRow[], query: Query): Content {
  const nameOf = ({ began }: EndedRow): string => began?.runbook ?? ''
  const groups = [...new Set(runs.map(nameOf))]
    .map((name) => ({ name, of: runs.filter((run) => nameOf(run) === name) }))
    .toSorted((a, b) => b.of.length - a.of.length)
  const link = (runbook: string) => html`<a href="${query.with('/durations', { runbook })}">${runbook}</a>`
  return tableOf('Runbooks by number of runs', groups, [
    ['Runbook', ({ name }) => (name === '' ? 'not recorded' : link(name)), 'key'],
    ['Runs', ({ of }) => of.length],
    ['Done', ({ of }) => of.filter(({ ended }) => ended.outcome === 'done').length],
    ['Median', ({ of }) => lasted(quantile(of.map(msOf), 0.5)), 'short'],
    ['90th percentile', ({ of }) => lasted(quantile(of.map(msOf), 0.9)), 'short'],
    ['Longest', ({ of }) => lasted(quantile(of.map(msOf), 1)), 'short'],
  ])
}

const height = 220

function overTime(runs: readonly EndedRow[]): Content {
  const lengths = runs.map(msOf)
  const [longest, median] = [Math.max(1, quantile(lengths, 1)), quantile(lengths, 0.5)]
  const other = runs.filter(({ ended }) => ended.outcome !== 'done').length
  return [
    html`<p>
      ${counted(runs.length, 'run')}: median ${lasted(median)}, 90th percentile
      ${lasted(quantile(lengths, 0.9))}, longest ${lasted(longest)}. ${counted(other, 'run')} had an outcome
      other than done.
    </p>`,
    html`<p class="keys">
      ${dotEntry('dot', 'done')}${dotEntry('dot low', 'other outcome')}
      ${legendEntry(18, line('zero', [0, 6], [18, 6]), 'median')}
    </p>`,
    drawing(runs, longest, median),
    tableOf('Runs, newest first', runs.toReversed(), [
      ['Started (UTC)', ({ run, beganMs }) => html`<a href="${runPath(run)}">${moment(beganMs)}</a>`, 'key'],
      ['Cluster', ({ began }) => began?.cluster ?? '–'],
      ['Duration', (run) => lasted(msOf(run)), 'short'],
      ['Outcome', ({ ended }) => badge(outcomeLabel(ended.outcome))],
      ['Started by', ({ began, requester }) => (began ? identityText(requester ?? began) : '–')],
    ]),
  ]
}

const dotEntry = (kind: string, meaning: string) =>
  legendEntry(12, html`<circle class="${kind}" cx="6" cy="6" r="4" />`, meaning)

function drawing(runs: readonly EndedRow[], longest: number, median: number): Content {
  const [from, to] = [runs[0]?.beganMs ?? 0, runs.at(-1)?.beganMs ?? 0]
  const x = (ms: number): string =>
    `${to === from ? 50 : Math.round(8000 + ((ms - from) / (to - from)) * 90_000) / 1000}%`
  const y = (ms: number): number => Math.round(height - (ms / longest) * (height - 16))
  return html`<svg
    width="100%"
    height="${height + 22}"
    role="img"
    aria-label="Run duration by start time; the table below has the same data"
  >
    ${ticksOf({ fromMs: 0, toMs: longest }, 4).map(
      (ms) =>
        html`${line('rule', [0, y(ms)], ['100%', y(ms)])}
          <text x="0" y="${y(ms) - 3}">${ms === 0 ? '0' : lasted(ms)}</text>`,
    )}
    ${line('zero', [0, y(median)], ['100%', y(median)])}
    ${runs.map(
      (run) =>
        html`<circle
          class="dot ${run.ended.outcome === 'done' ? '' : 'low'}"
          cx="${x(run.beganMs)}"
          cy="${y(msOf(run))}"
          r="4"
          ><title>
            ${moment(run.beganMs)}, ${run.began?.cluster ?? ''}: ${lasted(msOf(run))},
            ${outcomeLabel(run.ended.outcome).word}
          </title></circle
        >`,
    )}
    <text x="8%" y="${height + 18}">${moment(from).slice(0, 10)}</text>
    <text x="98%" y="${height + 18}" text-anchor="end">${moment(to).slice(0, 10)}</text>
  </svg>`
}
