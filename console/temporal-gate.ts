import type { IncomingMessage } from 'node:http'
import type { SiteRequest } from '../audit/site/request.ts'
import type { SiteResponse } from '../audit/site/response.ts'
import { notFound, errorResponse } from '../audit/site/site.ts'
import { redirect, sameSitePath, type Session } from './login.ts'
import { beginVisit, type ConsoleParts } from './visit.ts'

/**
 * Puts the Temporal UI behind the console's login. A proxy asks `/temporal/auth` about each request, and `/temporal`
 * logs a user in and returns to the UI. Source: https://caddyserver.com/docs/caddyfile/directives/forward_auth.
 */
export async function temporalGate(
  parts: ConsoleParts,
  request: IncomingMessage,
  { path, query }: SiteRequest,
  person: Session | undefined,
): Promise<SiteResponse> {
  const { ui, login } = parts
  const { host = '', origin, 'x-forwarded-method': method, 'x-forwarded-uri': uri = '/' } = request.headers
  if (ui === undefined) return notFound
  const site = new URL(ui.base).origin
  if (path[1] !== 'auth')
    return person ? redirect(site + sameSitePath(query.text('to') ?? '/')) : login.challenge(request)
  if (person === undefined)
    return redirect(`${login.originOf(host)}/temporal?to=${encodeURIComponent(String(uri))}`)
  const isRead = method === 'GET' || method === 'HEAD'
  if (!isRead && origin !== site) return errorResponse(403, 'This request did not come from the Temporal UI.')
  // The UI shows every run and can terminate any, so only a rule without restrictions is enough.
  const { may } = await beginVisit(parts, person, query)
  const ability = isRead ? 'look' : 'decide'
  if (may(ability, { runbook: '*', clusters: [] })) return { status: 204, type: 'text/plain', body: '' }
  return errorResponse(403, `This requires the permission "${ability}" for all runbooks and clusters.`)
}
