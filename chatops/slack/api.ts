import { webApi } from '@slack/bolt'
import { Misconfigured, Unavailable } from '../core/platform.ts'
import { type Log, quietLogger, withoutTokens } from './log.ts'
import { messageOf } from '../../dsl/util/text.ts'

/** Sends a request to Slack's Web API. Throws `Unavailable` if a retry may help, and `Misconfigured` otherwise. */
export type Api = <Answer>(request: (client: webApi.WebClient) => Promise<Answer>) => Promise<Answer>

export function openApi(token: string, apiUrl: string, log: Log): Api {
  const client = new webApi.WebClient(token, {
    slackApiUrl: apiUrl,
    allowAbsoluteUrls: false,
    // The client's own retries would post a message twice if a response is lost, and callers choose their own delays.
    retryConfig: { retries: 0 },
    rejectRateLimitedCalls: true,
    timeout: ANSWER_TIMEOUT_MS,
    logger: quietLogger(log),
  })
  return async (request) => {
    try {
      return await request(client)
    } catch (error) {
      throw errorOf(error)
    }
  }
}

const ANSWER_TIMEOUT_MS = 15_000

/** Slack's error code, such as `not_in_channel`. */
export const slackErrorCode = (error: unknown): string | undefined =>
  error instanceof webApi.WebAPIPlatformError ? error.data.error : undefined

function errorOf(error: unknown): Unavailable | Misconfigured {
  if (error instanceof Unavailable || error instanceof Misconfigured) return error
  if (error instanceof webApi.WebAPIRateLimitedError)
    return new Unavailable('Slack is rate limiting requests.', { retryAfterMs: error.retryAfter * 1000 })
  const code = slackErrorCode(error)
  if (code === undefined)
    return new Unavailable(`Slack is not responding (${withoutTokens(messageOf(error))}).`)
  if (temporary.has(code)) return new Unavailable(`Slack is temporarily unavailable (${code}).`)
  return new Misconfigured(`${adviceFor(code, error)} (Slack: ${code})`, { cause: error })
}

const temporary = new Set([
  'fatal_error',
  'internal_error',
  'ratelimited',
  'request_timeout',
  'service_unavailable',
  'team_added_to_org',
])

function adviceFor(code: string, error: unknown): string {
  if (code !== 'missing_scope') return advices[code] ?? 'Slack rejected the request.'
  const data: object = error instanceof webApi.WebAPIPlatformError ? error.data : {}
  const scope = 'needed' in data ? ` ${String(data.needed)}` : ' for this request'
  return `The Slack app is missing the scope${scope}: add it under OAuth & Permissions and reinstall the app.`
}

const newToken = 'Slack rejected the token. Copy it again from the Slack app settings.'
const advices: Readonly<Record<string, string>> = {
  account_inactive: newToken,
  invalid_auth: newToken,
  not_authed: newToken,
  token_expired: newToken,
  token_revoked: newToken,
  not_allowed_token_type: newToken,
  channel_not_found:
    'The channel does not exist, or the bot cannot see it: correct QUORATE_SLACK_CHANNELS, or invite the bot with /invite.',
  not_in_channel: 'The bot is not in the channel: invite it with /invite.',
  is_archived: 'The channel is archived: unarchive it or use another channel.',
  message_not_found: 'The message no longer exists.',
}
