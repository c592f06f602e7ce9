import type { IncomingMessage, RequestListener, ServerResponse } from 'node:http'
import type { UiNamespace } from '../../views/pages/run-page.ts'
import { thrownMessage } from '../record/failure.ts'
import type { Archive } from '../record/archive.ts'
import { DamagedEntry, type RunRow, type Store, StoreError, type RunKind } from '../record/store.ts'
import type { VerifyOptions } from '../verify/verify.ts'
import { withAuditor } from '../verify/auditor.ts'
import { tamperedRow } from '../report/listed.ts'
import { comparePage } from './compare.ts'
import { durationsPage } from './durations.ts'
import { errorPage, type Frame, framed, recordLinks } from './frame.ts'
import { listPage } from './list.ts'
import { isAllowedHost, parseRequest, type SiteRequest } from './request.ts'
import { send, type SiteResponse, type Page, type SiteFile } from './response.ts'
import { downloadBundle, eventsPage, noSuchRun, reportFile, showReport, type RunPages } from './run.ts'
import { recoveriesPage } from './recoveries.ts'

export interface SiteOptions {
  /** The Temporal UI, for links to runs. */
  readonly ui?: UiNamespace
  /** Allowed host names, in addition to IP addresses and `localhost`. */
  readonly names?: readonly string[]
  /** The keys and anchors to verify runs with. */
  readonly verify?: VerifyOptions
  /**
   * Determines which runs the requester can see, or returns undefined if the request has no user. Default: all runs.
   */
  readonly viewer?: (request: IncomingMessage) => Promise<MaySee | undefined>
  /** Receives a line for each failed request. */
  readonly log?: (line: string) => void
}

/** Creates a read-only website for the audit log. Each request reads the current state. */
export function createSite(store: Archive, options: SiteOptions = {}): RequestListener {
  const { names = [], viewer } = options
  return listenerOf(options.log, async (request) => {
    const maySee = await viewer?.(request)
    if (viewer && !maySee)
      return errorResponse(
        401,
        'The request does not identify a user. Access this site through the login proxy.',
      )
    if (!isAllowedHost(request.headers.host, names))
      return errorResponse(
        421,
        'The audit log is not served under this host name. Use the IP address or localhost.',
      )
    if (request.method !== 'GET' && request.method !== 'HEAD')
      return errorResponse(405, 'The audit log is read-only.')
    const answer = await readRecordPage(store, options, parseRequest(request), maySee)
    return 'title' in answer ? framed(answer, { ...frame, url: request.url }) : answer
  })
}

const frame: Frame = { name: 'Quorate audit log', links: recordLinks }

/** Creates a request listener that sends the site's responses and turns exceptions into error pages. */
export function listenerOf(
  log: SiteOptions['log'],
  answerTo: (request: IncomingMessage) => Promise<SiteFile>,
): RequestListener {
  const answer = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    try {
      await send(response, await answerTo(request))
    } catch (error) {
      // Omit the query string, which may contain a token.
      log?.(`${request.url?.split('?')[0] ?? ''}: ${thrownMessage(error)}`)
      if (response.headersSent) response.destroy()
      else await send(response, framed(failurePage(error), frame))
    }
  }
  return (request, response) => void answer(request, response)
}

/** Returns an audit log page, restricted to the runs that the user is allowed to see. */
export async function readRecordPage(
  store: Archive,
  { ui, verify }: SiteOptions,
  request: SiteRequest | undefined,
  maySee: MaySee | undefined,
): Promise<SiteResponse> {
  if (request === undefined) return notFound
  const [section, name, part] = request.path
  if (section === 'favicon.ico' && name === undefined) return { status: 204, type: 'image/x-icon', body: '' }
  if (section === 'blobs' && name !== undefined && part === undefined) return blobFile(store, name)
  return withAuditor({ ...store, ...(maySee && { maySee }) }, verify, (auditor) =>
    pageOf(request, { auditor, live: store, ui, isRestricted: maySee !== undefined }),
  )
}

export const errorResponse = (status: number, message: string): SiteFile => {
  return { status, type: 'text/plain; charset=utf-8', body: `${message}\n` }
}

export const notFound = errorPage(404, 'Page not found', 'There is no page at this address.')

async function pageOf({ path, query }: SiteRequest, pages: RunPages): Promise<SiteResponse> {
  const [section, name, part, ...more] = path
  if (more.length > 0) return notFound
  if (section === undefined || (section === 'runs' && name === undefined)) return listPage(pages, query)
  if (section === 'runs' && name !== undefined) {
    const row = await rowOf(pages, name)
    if (row === undefined) return noSuchRun(name)
    if (part === undefined) return showReport(pages, row, query)
    if (part === 'events') return eventsPage(pages, row, query)
    if (part === 'bundle') return downloadBundle(pages, row.run)
    return (await reportFile(pages, row.run, part)) ?? notFound
  }
  if (name !== undefined) return notFound
  if (section === 'compare') return comparePage(pages, query, async (one) => (await rowOf(pages, one))?.run)
  if (section === 'recoveries') return recoveriesPage(pages, query)
  return section === 'durations' ? durationsPage(pages, query) : notFound
}

/** Finds a run by its key or workflow ID. If several runs share the workflow ID, returns the newest. */
async function rowOf({ auditor, isRestricted }: RunPages, name: string): Promise<RunRow | undefined> {
  const { runs } = await auditor.runs({ run: name, limit: 50 })
  const found = runs.find(({ run }) => run === name) ?? runs[0]
  if (found) return found
  const hidden = (await auditor.hidden()).runs.findLast(
    (one) => one.run && [one.run, one.workflow].includes(name),
  )
  const isVisible = hidden && auditor.maySee(hidden) && !(isRestricted && hidden.runbook === undefined)
  return isVisible ? tamperedRow(hidden) : undefined
}

async function blobFile(store: Store, digest: string): Promise<SiteResponse> {
  const content = /^[0-9a-f]{64}$/.test(digest) ? await store.blob(digest) : undefined
  if (content === undefined)
    return errorPage(
      404,
      'Blob not found',
      'This blob is not in the audit log. `audit gc` may have removed it.',
    )
  return { type: 'application/octet-stream', body: content, saveAs: digest }
}

const failurePage = (error: unknown): Page =>
  error instanceof DamagedEntry
    ? errorPage(409, 'The audit log was modified', error.message)
    : error instanceof StoreError
      ? errorPage(503, 'Cannot read the audit log', error.message)
      : errorPage(
          500,
          'Internal error',
          'This is a bug in Quorate. Please report it and include the server log.',
        )

/** Returns whether the requesting user is allowed to see runs of this kind. */
export type MaySee = (kind: RunKind) => boolean

/** Restricts the store to the runs that the user is allowed to see. */
export async function visiblePart(store: Archive, maySee: MaySee): Promise<Archive> {
  const all = await store.runKinds()
  const among = all.filter(maySee)
  return {
    ...store,
    maySee,
    runs: (query) => store.runs({ ...query, among: query?.among?.filter(maySee) ?? among }),
  }
}
