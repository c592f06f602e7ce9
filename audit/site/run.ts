import { runPage as temporalPage, type UiNamespace } from '../../views/pages/run-page.ts'
import { reportFormats } from '../report/formats.ts'
import { bundleStream, noBundleText } from '../verify/bundle.ts'
import { eventDescriber } from '../report/event-line.ts'
import type { AuditEvent } from '../record/event.ts'
import { readVerifiedReport } from '../report/verified.ts'
import { readableEvents } from '../record/readable.ts'
import { isTampered } from '../verify/integrity.ts'
import { verdictHtml } from './verdict.ts'
import { htmlTable } from '../report/document.ts'
import { reportBody } from '../report/html.ts'
import { maxEventsVerifiedAtOnce } from '../report/listed.ts'
import { html } from '../report/markup.ts'
import { reportTitle } from '../report/sections.ts'
import { counted, moment } from '../report/times.ts'
import { badge, verificationLabel } from '../report/words.ts'
import type { RunRow, Store } from '../record/store.ts'
import { errorPage, page, runPath } from './frame.ts'
import type { Query } from './request.ts'
import type { SiteResponse } from './response.ts'
import type { Auditor } from '../verify/auditor.ts'

export interface RunPages {
  readonly auditor: Auditor
  /** The store itself, for a download that outlasts the auditor's snapshot. */
  readonly live: Store
  /** The Temporal UI, if known. */
  readonly ui: UiNamespace | undefined
  /** True if the user may not see all runs. */
  readonly isRestricted: boolean
}

/** A long run is verified only on request, unless its number of events contradicts its seal. */
const isQuickToVerify = ({ seals }: Auditor, { run, events, isDamaged }: RunRow): boolean =>
  events <= maxEventsVerifiedAtOnce || isDamaged === true || events !== (seals.byRun.get(run)?.seq ?? events)

/** Limits for the web page. A downloaded report has higher limits, and the JSON report has none. */
const pageLimits = { steps: 150, calls: 600 }

/** Shows a run's report, with download links. */
export async function showReport(
  { auditor, ui }: RunPages,
  row: RunRow,
  query: Query,
): Promise<SiteResponse> {
  const { run } = row
  const verifiesNow = isQuickToVerify(auditor, row) || query.text('verify') !== undefined
  const report = await readVerifiedReport(auditor, run, pageLimits, { verifies: verifiesNow })
  if (report === undefined) return noSuchRun(run)
  const body = reportBody(report, (sha256) => `/blobs/${encodeURIComponent(sha256)}`)
  const links = html`<nav class="pages" aria-label="This run">
    <a href="${runPath(run, '/events')}">All ${counted(report.counts.events, 'event')}</a>
    ${!verifiesNow && html`<a href="${runPath(run, '?verify=1')}">Verify this run (takes a few seconds)</a>`}
    <a href="${runPath(run, '/report.html')}" download>HTML report</a>
    <a href="${runPath(run, '/report.md')}" download>Markdown</a>
    <a href="${runPath(run, '/report.json')}" download>JSON</a>
    <a href="${runPath(run, '/bundle')}" download>Verifiable bundle</a>
    <a href="/compare?a=${encodeURIComponent(run)}">Compare with another run</a>
    ${ui !== undefined && html`<a href="${temporalPage(ui, report.answer.workflow, run)}" rel="noreferrer">Open in the Temporal UI</a>`}
  </nav>`
  return page(reportTitle(report), isTampered(report.integrity) ? [body, links] : [links, body])
}

export const noSuchRun = (run: string): SiteResponse =>
  errorPage(404, 'Run not found', `Run “${run}” is not in the audit log. \`audit gc\` may have removed it.`)

/** Returns the report as a download. Returns undefined unless `file` is a name such as `report.md`. */
export async function reportFile({ auditor }: RunPages, run: string, file: string) {
  const download = Object.entries(reportFormats).find(([extension]) => file === `report.${extension}`)
  if (download === undefined) return undefined
  const [extension, { type, limits, write }] = download
  const report = await readVerifiedReport(auditor, run, limits)
  if (report === undefined) return noSuchRun(run)
  const saveAs = `${report.answer.workflow}.${extension}`
  return { type: `${type}; charset=utf-8`, body: write(report, Date.now()), saveAs }
}

export async function downloadBundle({ auditor, live }: RunPages, run: string): Promise<SiteResponse> {
  const tampered = await auditor.tampered(run)
  if (tampered) return errorPage(409, 'The audit log was modified', noBundleText(tampered))
  return { type: 'application/gzip', body: await bundleStream(live, run), saveAs: `${run}.quorate-audit` }
}

/** Lists the run's events, one per row and a few hundred per page. */
export async function eventsPage({ auditor }: RunPages, row: RunRow, query: Query): Promise<SiteResponse> {
  const { run } = row
  const verification = isQuickToVerify(auditor, row) ? await auditor.verify(run) : undefined
  const tampered = verification && (await auditor.tampered(run))
  const after = Math.max(0, Math.trunc(Number(query.text('after') ?? 0)) || 0)
  const path = runPath(run, '/events')
  const describe = eventDescriber()
  const shown: (Pick<AuditEvent, 'seq' | 'at' | 'name'> & { readonly text: string })[] = []
  for await (const { event } of tampered ? readableEvents(auditor.store, run) : auditor.store.events(run)) {
    const [seq, text] = [Number.isInteger(event.seq) ? event.seq : 0, describe(event)]
    if (seq > after) shown.push({ seq, at: event.at, name: event.name, text })
    if (shown.length > eventsPerPage) break
  }
  const more = shown.length > eventsPerPage
  const events = shown.slice(0, eventsPerPage)
  const last = events.at(-1)
  return page(`Events of ${(tampered ?? row).workflow}`, [
    tampered && verdictHtml({ tampered: [tampered], hasUnknownKey: false, unchecked: 0 }),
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
            <td>${event.text}</td>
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
