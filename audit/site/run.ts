import { runPage as temporalPage, type UiNamespace } from '../../views/pages/run-page.ts'
import { reportFormats } from '../report/formats.ts'
import { bundleStream } from '../verify/bundle.ts'
import { describe } from '../report/event-line.ts'
import type { AuditEvent } from '../record/event.ts'
import { readReport } from '../report/build.ts'
import { htmlTable } from '../report/document.ts'
import { reportBody } from '../report/html.ts'
import { type ListedRun, maxEventsVerifiedAtOnce } from '../report/listed.ts'
import { html } from '../report/markup.ts'
import { reportTitle } from '../report/sections.ts'
import { counted, moment } from '../report/times.ts'
import { badge, verificationLabel } from '../report/words.ts'
import type { RunRow, Store, Verification } from '../record/store.ts'
import { errorPage, page, runPath } from './frame.ts'
import type { Query } from './request.ts'
import type { SiteResponse } from './response.ts'
import type { Archive } from '../record/archive.ts'
import type { VerifyOptions } from '../verify/verify.ts'

export interface RunPages {
  readonly store: Archive
  /** The Temporal UI, if known. */
  readonly ui: UiNamespace | undefined
  readonly trust: VerifyOptions | undefined
  readonly verify: (run: string) => Promise<Verification>
  readonly examine: (rows: readonly RunRow[]) => Promise<readonly ListedRun[]>
}

/** Limits for the web page. A downloaded report has higher limits, and the JSON report has none. */
const pageLimits = { steps: 150, calls: 600 }

/** Shows a run's report, with download links. */
export async function showReport(
  { store, ui, verify }: RunPages,
  { run, events }: RunRow,
  query: Query,
): Promise<SiteResponse> {
  const verifiesNow = events <= maxEventsVerifiedAtOnce || query.text('verify') !== undefined
  const verification = verifiesNow ? await verify(run) : undefined
  const report = await readReport(store, run, { verification, limits: pageLimits })
  if (report === undefined) return noSuchRun(run)
  return page(reportTitle(report), [
    html`<nav class="pages" aria-label="This run">
      <a href="${runPath(run, '/events')}">All ${counted(report.counts.events, 'event')}</a>
      ${!verifiesNow && html`<a href="${runPath(run, '?verify=1')}">Verify this run (takes a few seconds)</a>`}
      <a href="${runPath(run, '/report.html')}" download>HTML report</a>
      <a href="${runPath(run, '/report.md')}" download>Markdown</a>
      <a href="${runPath(run, '/report.json')}" download>JSON</a>
      <a href="${runPath(run, '/bundle')}" download>Verifiable bundle</a>
      <a href="/compare?a=${encodeURIComponent(run)}">Compare with another run</a>
      ${ui !== undefined && html`<a href="${temporalPage(ui, report.answer.workflow, run)}" rel="noreferrer">Open in the Temporal UI</a>`}
    </nav>`,
    reportBody(report, (sha256) => `/blobs/${encodeURIComponent(sha256)}`),
  ])
}

export const noSuchRun = (run: string): SiteResponse =>
  errorPage(404, 'Run not found', `Run “${run}” is not in the audit log. \`audit gc\` may have removed it.`)

/** Returns the report as a download. Returns undefined unless `file` is a name such as `report.md`. */
export async function reportFile({ store, verify }: RunPages, run: string, file: string) {
  const download = Object.entries(reportFormats).find(([extension]) => file === `report.${extension}`)
  if (download === undefined) return undefined
  const [extension, { type, limits, write }] = download
  const report = await readReport(store, run, { verification: await verify(run), limits })
  if (report === undefined) return noSuchRun(run)
  const saveAs = `${report.answer.workflow}.${extension}`
  return { type: `${type}; charset=utf-8`, body: write(report, Date.now()), saveAs }
}

export async function downloadBundle(store: Store, run: string): Promise<SiteResponse> {
  return { type: 'application/gzip', body: await bundleStream(store, run), saveAs: `${run}.quorate-audit` }
}

/** Lists the run's events, one per row and a few hundred per page. */
export async function eventsPage(
  { store, verify }: RunPages,
  row: RunRow,
  query: Query,
): Promise<SiteResponse> {
  const { run } = row
  const verification = row.events <= maxEventsVerifiedAtOnce ? await verify(run) : undefined
  const after = Math.max(0, Math.trunc(Number(query.text('after') ?? 0)) || 0)
  const path = runPath(run, '/events')
  const shown: AuditEvent[] = []
  for await (const { event } of store.events(run)) {
    if (event.seq > after) shown.push(event)
    if (shown.length > eventsPerPage) break
  }
  const more = shown.length > eventsPerPage
  const events = shown.slice(0, eventsPerPage)
  const last = events.at(-1)
  return page(`Events of ${last?.workflow ?? run}`, [
    html`<p><a href="${runPath(run)}">Run report</a> · ${badge(verificationLabel(verification))}</p>`,
    htmlTable(
      last === undefined ? 'No more events' : `Events ${events[0]?.seq ?? 0} to ${last.seq}`,
      ['No.', 'Time (UTC)', 'Name', 'Description'],
      events.map(
        (event) =>
          html`<tr>
            <td class="n">${event.seq}</td>
            <td class="w">${moment(Date.parse(event.at))}</td>
            <th scope="row">${event.name}</th>
            <td>${describe(event)}</td>
          </tr>`,
      ),
      'cards',
    ),
    html`<nav class="pages" aria-label="Pages">
      ${after > 0 && html`<a href="${query.with(path, { after: undefined })}">First events</a> `}
      ${more && html`<a href="${query.with(path, { after: String(last?.seq) })}" rel="next">Later events</a>`}
    </nav>`,
  ])
}

const eventsPerPage = 300
