import { appendFile } from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import { resolveSecret } from '../../activities/common/redact/secret-value.ts'
import { secrets } from '../../activities/common/redact/secrets.ts'
import { reportPage, runPage, type UiNamespace } from '../../views/pages/run-page.ts'
import type { NotifyRequest } from '../../workflows/contract/notices.ts'
import type { NoticeResult } from '../../workflows/contract/ports.ts'
import { type NoticeChannel, type Channels, pagesOnFailure, wants } from './channels.ts'
import { type NoticeBody, noticeFormats } from './notice-formats.ts'
import { isRecord, own, recordOf } from '../../dsl/util/json.ts'
import { authorityHint, messageOf } from '../../dsl/util/text.ts'
import { downText } from '../../views/run/headline.ts'

/** Base URLs for the links in notifications, where known. */
export interface NoticeLinks {
  readonly ui?: UiNamespace | undefined
  readonly recordUrl?: string | undefined
}

/**
 * Sends a notification in parallel to the subscribed channels, or to those in `to`. Never throws: errors are returned
 * in the result.
 */
export async function notifyChannels(
  request: NotifyRequest,
  readChannels: () => Promise<Channels>,
  links: NoticeLinks = {},
): Promise<NoticeResult> {
  const channels = await readChannels().catch((error: unknown) => new Error(messageOf(error)))
  if (channels instanceof Error)
    return { told: [], failed: [{ channel: 'anybody', reason: channels.message }] }
  const body = bodyOf(request, links)
  const wanting = Object.entries(channels).filter(
    ([, channel]) =>
      wants(channel, body.event, body.cluster) ||
      (body.problem?.isOver && pagesOnFailure(channel) && wants(channel, 'failed', body.cluster)),
  )
  const names = request.to ?? wanting.map(([name]) => name)
  const results = await Promise.all([...new Set(names)].map((name) => send(name, channels, body)))
  return {
    told: results.flatMap(({ channel, reason }) => (reason === undefined ? [channel] : [])),
    failed: results.flatMap(({ channel, reason }) => (reason === undefined ? [] : [{ channel, reason }])),
  }
}

function bodyOf(
  { run, step, text, event, down = [], name = step, problem = problemOfSeries(run.id, event) }: NotifyRequest,
  { ui, recordUrl }: NoticeLinks,
): NoticeBody {
  const { id, key, runbook, cluster } = run
  return {
    text: secrets.text(down.length === 0 ? text : `${downText(down)} ${text}`),
    event: event ?? 'step',
    run: id,
    ...(ui !== undefined && { url: runPage(ui, id) }),
    ...(recordUrl !== undefined && { report: reportPage(recordUrl, key) }),
    runbook,
    ...(cluster !== undefined && { cluster }),
    step,
    ...(down.length > 0 && { down }),
    id: `${key}/${name}`,
    ...(problem && { problem }),
    at: new Date().toISOString(),
  }
}

/** Groups the failures of a schedule's runs into one problem, which the next success resolves. */
function problemOfSeries(runId: string, event: NotifyRequest['event']): NotifyRequest['problem'] {
  const key = seriesOf(runId)
  return key === undefined || (event !== 'failed' && event !== 'done')
    ? undefined
    : { key, isOver: event === 'done' }
}

/** Temporal appends the time to the ID of a scheduled run: https://docs.temporal.io/schedule#action. */
export const seriesOf = (runId: string): string | undefined =>
  /^(.+)-\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$/.exec(runId)?.[1]

/** Sends to one channel. The `reason` for a failure omits the URL, which may be a secret. */
async function send(channel: string, channels: Channels, body: NoticeBody) {
  const found = own(channels, channel)
  const reason = found === undefined ? noSuchChannel(channels) : await deliver(found, body).catch(messageOf)
  return { channel, reason }
}

async function deliver({ url, format, key }: NoticeChannel, notice: NoticeBody): Promise<string | undefined> {
  const body = noticeFormats[format](notice, key && (await resolveSecret(key, 'the channel key')))
  if (!url.startsWith('file:')) return postWithRetries(url, body)
  return appendFile(url.slice('file:'.length), `${JSON.stringify(body)}\n`).then(() => undefined, reasonOf)
}

function noSuchChannel(channels: Channels): string {
  const names = Object.keys(channels)
  return names.length === 0
    ? 'no channel is configured'
    : `unknown channel; the configured channels are ${names.join(', ')}`
}

/** The delays before the second and third attempts. */
const pausesMs = [500, 2000]
const timeoutMs = 10_000

/** Posts a notification. Retries on no response, 429 and 5xx, honoring `Retry-After` up to a limit. */
async function postWithRetries(address: string, body: object): Promise<string | undefined> {
  let answer = await post(address, body)
  for (const pauseMs of pausesMs) {
    if (!answer.again) break
    await sleep(Math.min(Math.max(pauseMs, answer.afterMs ?? 0), timeoutMs))
    answer = await post(address, body)
  }
  return answer.reason
}

async function post(
  address: string,
  body: object,
  redirects = 0,
): Promise<{ readonly reason?: string; readonly again: boolean; readonly afterMs?: number }> {
  try {
    const answer = await fetch(address, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'user-agent': 'quorate' },
      body: JSON.stringify(body),
      // `fetch` follows 301 and 302 with GET, which drops the body: https://fetch.spec.whatwg.org/#http-redirect-fetch.
      redirect: 'manual',
      signal: AbortSignal.timeout(timeoutMs),
    })
    await answer.body?.cancel()
    if (answer.ok || answer.status === 303) return { again: false }
    const location = answer.headers.get('location')
    if (location !== null && [307, 308].includes(answer.status) && redirects < 5)
      return await post(new URL(location, address).href, body, redirects + 1)
    const afterMs = Number(answer.headers.get('retry-after')) * 1000 || 0
    return {
      reason: `it returned HTTP ${answer.status}`,
      again: answer.status >= 500 || answer.status === 429,
      afterMs,
    }
  } catch (error) {
    return { reason: reasonOf(error), again: true }
  }
}

/** Returns the system error code, if any. Avoids `fetch` messages, which can contain the URL. */
function reasonOf(error: unknown): string {
  if (recordOf(error)['name'] === 'TimeoutError') return `no response within ${timeoutMs / 1000} s`
  for (let at = error; isRecord(at); at = at['cause'])
    if (typeof at['code'] === 'string') return at['code'] + authorityHint(at['code'])
  return 'it is unreachable'
}
