import type { IncomingMessage, RequestListener } from 'node:http'
import { framed } from '../audit/site/frame.ts'
import { parseRequest } from '../audit/site/request.ts'
import { send, type SiteResponse } from '../audit/site/response.ts'
import { notFound, errorResponse } from '../audit/site/site.ts'
import { messageOf } from '../dsl/util/text.ts'
import { type Entrance, loggedInUser } from './login.ts'

/**
 * Puts another site of this machine behind the console's token. Browsers send a cookie to every port of a host
 * (RFC 6265, section 8.5), so one login and one logout apply to all sites.
 */
export const behindLogin =
  (entrance: Entrance, listener: RequestListener): RequestListener =>
  (request, response) =>
    void answerInstead(entrance, request)
      .catch((error: unknown) => errorResponse(500, messageOf(error)))
      .then((answer) =>
        answer === undefined
          ? listener(request, response)
          : send(response, 'title' in answer ? framed(answer, { name: 'Quorate', links: [] }) : answer),
      )

async function answerInstead(
  entrance: Entrance,
  request: IncomingMessage,
): Promise<SiteResponse | undefined> {
  const { login } = entrance
  const { method, headers } = request
  const origin = login.originOf(headers.host ?? '')
  if (origin === undefined) return errorResponse(421, 'This site is not served at this hostname.')
  if (method !== 'GET' && method !== 'HEAD' && headers.origin !== origin)
    return errorResponse(403, 'This request did not come from a page of this site. Nothing was changed.')
  const parsed = parseRequest(request)
  if (parsed === undefined) return notFound
  const person = await loggedInUser(entrance, request)
  return (await login.answer(request, parsed, person)) ?? (person ? undefined : login.challenge(request))
}
