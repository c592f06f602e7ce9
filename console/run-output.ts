import type { RunRow } from '../audit/record/store.ts'
import { type Content, html } from '../audit/report/markup.ts'
import { OutputTail, outputText } from '../audit/report/output-tail.ts'
import { isOfStep, type LogEntry, type OutputEntry, RunLog } from '../audit/report/run-log.ts'
import { readRunVariables, type RunVariables } from '../audit/report/run-variables.ts'
import { truncatedWithCount } from '../audit/report/visible.ts'
import { page, runPath } from '../audit/site/frame.ts'
import type { SiteResponse } from '../audit/site/response.ts'
import { noSuchRun } from '../audit/site/run.ts'
import { withAuditor } from '../audit/verify/auditor.ts'
import { tamperedText } from '../audit/verify/integrity.ts'
import type { RunSnapshot } from '../client/run.ts'
import { isJsonMap, type Json } from '../dsl/util/json.ts'
import { consolePage } from '../views/pages/run-page.ts'
import { findVisibleRun, readWithin } from './run-in-log.ts'
import type { Visit } from './visit.ts'

/** The runs that are being watched, so that each refresh reads only their new events. */
const tails = new Map<string, OutputTail>()

async function readTail(visit: Visit, row: RunRow): Promise<readonly OutputEntry[]> {
  const tail = tails.get(row.run) ?? new OutputTail(row.run, 20)
  tails.delete(row.run)
  if (tails.set(row.run, tail).size > 100) tails.delete(tails.keys().next().value ?? '')
  await tail.update(visit.store)
  return tail.lines
}

/** The newest output, for the page of a run. */
export async function latestOutputHtml(visit: Visit, run: RunSnapshot): Promise<Content> {
  const lines = (await readWithin(visit, run, (row) => readTail(visit, row))) ?? []
  if (lines === 'unknown')
    return html`<p class="note">The output is unknown: the audit log is not responding.</p>`
  return (
    lines.length > 0 &&
    html`<div class="card">
      <h2>Latest output</h2>
      ${outputHtml(lines, 500)}
    </div>`
  )
}

function outputHtml(entries: readonly OutputEntry[], longest = Infinity): Content {
  const lines = entries.map((entry) => {
    const text = truncatedWithCount(`${entry.at.slice(11, 19)} ${outputText(entry)}`, longest)
    return [entry.kind === 'omitted' ? html`<strong>${text}</strong>` : text, '\n']
  })
  return html`<pre tabindex="0">${lines}</pre>`
}

/** A page ends after this many entries or characters. */
const [mostEntries, mostCharacters] = [2000, 500_000]

/** Shows the log of a run: its variables, and each step's inputs, output and result. */
export async function logsPage(visit: Visit, name: string): Promise<SiteResponse> {
  const { fields, connection } = visit
  const row = await findVisibleRun(visit, name)
  if (!row) return noSuchRun(name)
  const [step, from] = [fields.text('step'), Math.max(0, Math.trunc(Number(fields.text('from'))) || 0)]
  const [tampered, variables, { entries, hasMore }] = await Promise.all([
    withAuditor(visit.store, visit.verify, (auditor) => auditor.tampered(row.run)),
    from === 0 && readRunVariables(connection, row),
    readEntries(visit, row, step, from),
  ])
  const path = consolePage('', 'logs', name)
  return page(`Log of ${row.workflow}`, [
    tampered &&
      html`<div class="box bad" role="alert">
        <strong>${tamperedText(row.workflow, tampered.integrity)}</strong> Do not rely on this log.
      </div>`,
    html`<nav class="pages" aria-label="This run">
      <a href="${consolePage('', 'live', row.workflow)}">Run</a>
      <a href="${runPath(row.run)}">Report</a>
      ${step !== undefined && html`<a href="${path}">All steps</a>`}
    </nav>`,
    variables && html`<div class="card">${variablesHtml(variables)}</div>`,
    html`<div class="card">
      <h2>${step === undefined ? 'Steps' : `Step ${step}`}</h2>
      <p class="note">Times are UTC. <code>|</code> marks stdout, and <code>!</code> stderr.</p>
      ${entries.length === 0 ? html`<p>Nothing has been recorded here.</p>` : entriesHtml(entries, path)}
    </div>`,
    html`<nav class="pages" aria-label="Pages">
      ${from > 0 && html`<a href="${fields.with(path, { from: undefined })}">First lines</a>`}
      ${hasMore && html`<a href="${fields.with(path, { from: String(from + entries.length) })}" rel="next">Later lines</a>`}
      ${!hasMore && !row.ended && html`<a href="${fields.with(path, {})}">Reload: the run has not finished</a>`}
    </nav>`,
  ])
}

async function readEntries({ store }: Visit, { run }: RunRow, step: string | undefined, from: number) {
  const entries: LogEntry[] = []
  let [skipped, characters] = [0, 0]
  for await (const entry of new RunLog(run, true).read(store)) {
    if ((step !== undefined && !isOfStep(entry.step, step)) || skipped++ < from) continue
    if (entries.length >= mostEntries || characters >= mostCharacters) return { entries, hasMore: true }
    entries.push(entry)
    characters += JSON.stringify(entry).length
  }
  return { entries, hasMore: false }
}

/** Puts consecutive lines of output into one block. */
function entriesHtml(entries: readonly LogEntry[], path: string): Content {
  const groups: (OutputEntry[] | Exclude<LogEntry, OutputEntry>)[] = []
  for (const entry of entries) {
    const last = groups.at(-1)
    if (entry.kind !== 'event' && Array.isArray(last)) last.push(entry)
    else groups.push(entry.kind === 'event' ? entry : [entry])
  }
  return groups.map((group) => {
    if (Array.isArray(group)) return outputHtml(group)
    const { at, step, name, text, inputs, result } = group
    const only = name === 'action.begun' && step !== undefined && `${path}?step=${encodeURIComponent(step)}`
    return [
      html`<p>
        <span class="muted">${at.slice(11, 19)}</span> ${only ? html`<a href="${only}">${text}</a>` : text}
      </p>`,
      foldedHtml('Inputs', inputs),
      foldedHtml('Result', result),
    ]
  })
}

const foldedHtml = (label: string, value: Json | undefined): Content =>
  value !== undefined &&
  JSON.stringify(value) !== '{}' &&
  html`<details class="under">
    <summary>${label}</summary>
    ${valuesHtml(value)}
  </details>`

function valuesHtml(value: Json): Content {
  const lines = isJsonMap(value)
    ? Object.entries(value).map(([name, one]) => `${name}: ${JSON.stringify(one)}`)
    : [JSON.stringify(value)]
  return html`<pre>${lines.join('\n')}</pre>`
}

function variablesHtml(read: RunVariables): Content {
  if ('unknown' in read)
    return html`<h2>Variables</h2>
      <p>The variables are unknown. ${read.unknown}</p>`
  const { step, variables, leftOut } = read
  return [
    html`<h2>Variables${step !== undefined && ` at ${step}`}</h2>`,
    Object.keys(variables).length + leftOut.length === 0 ? html`<p>None are set.</p>` : valuesHtml(variables),
    leftOut.length > 0 && html`<p>Too large to show: ${leftOut.join(', ')}.</p>`,
  ]
}
