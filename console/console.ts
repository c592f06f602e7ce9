import type { IncomingMessage, RequestListener } from 'node:http'
import { StoreError } from '../audit/record/store.ts'
import { html, type Content } from '../audit/report/markup.ts'
import { errorPage, type Frame, framed, page, recordLinks } from '../audit/site/frame.ts'
import { parseRequest, type Query, queryOf, type SiteRequest } from '../audit/site/request.ts'
import type { SiteFile, SiteResponse } from '../audit/site/response.ts'
import { listenerOf, notFound, readRecordPage, errorResponse } from '../audit/site/site.ts'
import { NoSuchRun, Rejected, Unreachable } from '../client/errors.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import { catalogueId, runPage } from '../views/pages/run-page.ts'
import { clustersPage } from './clusters-page.ts'
import { formPage } from './form-page.ts'
import { runbooksPage } from './runbooks-page.ts'
import { redirect, type Session, logOut, loggedInUser } from './login.ts'
import { beginPlan, planPage, startPlanned } from './plan-page.ts'
import { decideOnRun } from './decide-on-run.ts'
import { livePage } from './run-page.ts'
import { logsPage } from './run-output.ts'
import { script } from './script.ts'
import { beginVisit, Forbidden, type Visit, type ConsoleParts } from './visit.ts'
import { waitingPage, waitingCount } from './waiting-page.ts'
import { checkCluster, clusterPage } from './cluster-page.ts'
import { readKeyHistory } from './key-history.ts'
import { live } from './markup.ts'
import { temporalGate } from './temporal-gate.ts'

/** `waiting` is the count for the navigation. */
type ConsoleResponse = SiteResponse & { readonly waiting?: Content }

type Handler = (visit: Visit, name: string) => Promise<SiteResponse>

/** The console's routes. `*` matches a name. All other paths are audit log pages. */
const routes: ReadonlyMap<string, Handler> = new Map([
  ['GET ', homePage],
  ['GET clusters/*', clusterPage],
  ['POST clusters/*', checkCluster],
  ['POST history/*', readKeyHistory],
  ['GET runbooks', runbooksPage],
  ['GET runbooks/*', formPage],
  ['POST runbooks/*', beginPlan],
  ['GET plans/*', planPage],
  ['POST plans/*', startPlanned],
  ['GET live/*', livePage],
  ['POST live/*', decideOnRun],
  ['GET logs/*', logsPage],
  ['GET waiting', waitingPage],
])

/** The clusters come from the audit log. Without it, the open runs are what an operator needs to see. */
async function homePage(visit: Visit): Promise<SiteResponse> {
  try {
    return await clustersPage(visit)
  } catch (error) {
    if (!(error instanceof StoreError)) throw error
    const { content } = await waitingPage(visit)
    const why = html`<p>The clusters cannot be shown without the audit log. ${error.message}</p>`
    return page('Cannot read the audit log', [content, why], 503)
  }
}

/** Creates the web console. Only a POST from its own pages, by a logged-in user, can change anything. */
export const createConsole = (parts: ConsoleParts): RequestListener =>
  listenerOf(parts.log, async (request): Promise<SiteFile> => {
    const { method = '', url, headers } = request
    if (url === '/healthz') return { type: 'text/plain', body: 'ok\n' }
    const origin = parts.login.originOf(headers.host ?? '')
    if (origin === undefined) return errorResponse(421, 'The console is not served at this hostname.')
    if (!['GET', 'HEAD', 'POST'].includes(method))
      return errorResponse(405, 'The console only accepts GET and POST requests.')
    if (method === 'POST' && headers.origin !== origin)
      return errorResponse(403, 'This request did not come from a console page. Nothing was changed.')
    if (method === 'POST' && url === '/logout') return logOut(parts, request)
    let person: Session | undefined
    const answer: ConsoleResponse = await loggedInUser(parts, request)
      .then((found) => answerTo(parts, request, (person = found)))
      .catch(refusalPage)
    return 'title' in answer ? framed(answer, { ...frameOf(parts, person, answer.waiting), url }) : answer
  })

async function answerTo(
  parts: ConsoleParts,
  request: IncomingMessage,
  person: Session | undefined,
): Promise<ConsoleResponse> {
  const { login } = parts
  const [parsed, isPost] = [parseRequest(request), request.method === 'POST']
  if (parsed === undefined) return notFound
  const ofLogin = await login.answer(request, parsed, person)
  if (ofLogin) return ofLogin
  if (parsed.path[0] === 'logout' && !isPost)
    return person
      ? redirect('/')
      : page(
          'Logged out',
          html`<p>
            ${login.logoutUrl && 'You may still be logged in to your identity provider.'}
            <a href="/">Log in again</a>
          </p>`,
        )
  if (parsed.path[0] === 'temporal') return temporalGate(parts, request, parsed, person)
  if (parsed.path[0] === 'favicon.ico') return { status: 204, type: 'image/x-icon', body: '' }
  if (person !== undefined) {
    const visit = await beginVisit(parts, person, isPost ? await readForm(request) : parsed.query)
    const [answer, waiting] = await Promise.all([
      route(visit, isPost, parsed),
      !isPost && waitingCount(visit),
    ])
    return { ...answer, waiting: isPost && 'title' in answer ? await waitingCount(visit) : waiting }
  }
  if (!isPost && request.headers['x-live'] === undefined) return login.challenge(request)
  return errorPage(
    401,
    'Your session has expired',
    'Nothing was changed. Go back and reload the page to log in again.',
  )
}

function route(visit: Visit, isPost: boolean, request: SiteRequest): Promise<SiteResponse> | SiteResponse {
  const [section = '', name, ...more] = request.path
  const handler =
    more.length > 0
      ? undefined
      : routes.get(`${isPost ? 'POST' : 'GET'} ${section}${name === undefined ? '' : '/*'}`)
  if (handler) return handler(visit, name ?? '')
  if (isPost) return notFound
  return readRecordPage(visit.store, visit, request, ({ runbook, cluster }) =>
    visit.may('look', chatTargetOf({ runbook, cluster: cluster || undefined })),
  )
}

const mostFormBytes = 2 ** 16

async function readForm(request: IncomingMessage): Promise<Query> {
  let body = ''
  for await (const chunk of request.setEncoding('utf8'))
    if ((body += String(chunk)).length > mostFormBytes)
      throw new Rejected('The form exceeds the 64 KiB limit. Nothing was changed.')
  return queryOf(new URLSearchParams(body), mostFormBytes)
}

function refusalPage(error: unknown): SiteResponse {
  if (error instanceof Forbidden) return errorPage(403, 'Not permitted', error.message)
  if (error instanceof NoSuchRun)
    return errorPage(
      404,
      'Run not found',
      'This run was not found in Temporal. The list of runs also includes those that Temporal no longer retains.',
    )
  if (error instanceof Rejected) return errorPage(409, 'Refused', error.message)
  if (error instanceof Unreachable) return errorPage(503, 'No response', error.message)
  if (error instanceof Error && error.name === 'InputError')
    return errorPage(503, 'A file has errors', error.message)
  throw error
}

const frameOf = ({ ui, connection }: ConsoleParts, person: Session | undefined, waiting: Content): Frame => ({
  name: 'Quorate',
  script,
  links: person
    ? [
        ['Clusters', '/'],
        ['Waiting for me', '/waiting', live('count', waiting)],
        ['Runbooks', '/runbooks'],
        ...recordLinks,
        ...(ui ? [['Temporal UI', runPage(ui, catalogueId(connection.taskQueue))] as const] : []),
      ]
    : [],
  aside: person && html`<form method="post" action="/logout"><button>Log out ${person.name}</button></form>`,
})
