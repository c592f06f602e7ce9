import { dirname, resolve } from 'node:path'
import { z } from 'zod'
import { resolveSecret } from '../../activities/common/redact/secret-value.ts'
import type { AlertRules } from '../../dsl/alerts/rules.ts'
import type { SilenceMatcher } from '../../dsl/alerts/silence.ts'
import { authorityHint, errorCodeOf, messageOf, oneLine } from '../../dsl/util/text.ts'

/** The subset of https://github.com/prometheus/alertmanager/blob/main/api/v2/openapi.yaml needed for silences. */

const silenceShape = z.object({
  id: z.string(),
  status: z.object({ state: z.string() }),
  matchers: z.array(
    z.object({
      name: z.string(),
      value: z.string(),
      isRegex: z.boolean(),
      isEqual: z.boolean().default(true),
    }),
  ),
  startsAt: z.string(),
  endsAt: z.string(),
  createdBy: z.string(),
  comment: z.string(),
})

export type StoredSilence = z.output<typeof silenceShape>

const author = 'quorate'
const timeoutMs = 3000

/** Manages Quorate's silences in one Alertmanager. Every method throws if there is no successful response. */
export class Alertmanager {
  readonly url: string
  readonly #headers: Readonly<Record<string, string>>

  constructor(url: string, headers: Readonly<Record<string, string>>) {
    this.url = url.replace(/\/+$/, '')
    this.#headers = headers
  }

  async silences(): Promise<readonly StoredSilence[]> {
    const all = z.array(silenceShape).parse(await this.#send('GET', 'silences'))
    return all.filter(({ createdBy, status }) => createdBy === author && status.state !== 'expired')
  }

  /** Returns the IDs of the silences that are currently muting an alert. */
  async muting(): Promise<ReadonlySet<string>> {
    const shape = z.array(z.object({ status: z.object({ silencedBy: z.array(z.string()) }) }))
    const alerts = shape.parse(await this.#send('GET', 'alerts?active=false'))
    return new Set(alerts.flatMap(({ status }) => status.silencedBy))
  }

  async add(matchers: readonly SilenceMatcher[], comment: string, untilMs: number): Promise<void> {
    // Alertmanager moves a past start time up to its own current time, so clock skew cannot delay the silence.
    const [startsAt, endsAt] = [Date.now() - 3_600_000, untilMs].map((ms) => new Date(ms).toISOString())
    await this.#send('POST', 'silences', { matchers, comment, createdBy: author, startsAt, endsAt })
  }

  /**
   * Extends a silence. It keeps its ID if only its end time changes; see `canUpdate` in Alertmanager's
   * silence/silence.go.
   */
  async renew({ status: _status, ...silence }: StoredSilence, untilMs: number): Promise<void> {
    await this.#send('POST', 'silences', { ...silence, endsAt: new Date(untilMs).toISOString() })
  }

  async end({ id }: StoredSilence): Promise<void> {
    await this.#send('DELETE', `silence/${encodeURIComponent(id)}`)
  }

  async #send(method: string, path: string, body?: object): Promise<unknown> {
    const answer = await fetch(`${this.url}/api/v2/${path}`, {
      method,
      headers: { 'content-type': 'application/json', 'user-agent': 'quorate', ...this.#headers },
      ...(body && { body: JSON.stringify(body) }),
      redirect: 'manual',
      signal: AbortSignal.timeout(timeoutMs),
    }).catch((error: unknown) => {
      const code = errorCodeOf(error instanceof Error ? error.cause : undefined)
      throw new Error(`it is not responding (${code || messageOf(error)}${authorityHint(code)})`, {
        cause: error,
      })
    })
    const text = await answer.text()
    if (!answer.ok) throw new Error(`it returned ${answer.status}: ${oneLine(text, 200)}`)
    return method === 'GET' ? JSON.parse(text) : undefined
  }
}

/** Returns the Alertmanagers configured in the rules from `file`. Throws `InputError` if a secret cannot be read. */
export async function openAlertmanagers(
  { silences }: AlertRules,
  file: string,
): Promise<readonly Alertmanager[]> {
  const { alertmanagers = [], token, user, password } = silences ?? {}
  const read = (reference: string, name: string) =>
    resolveSecret(
      reference.replace(/(?<=^file:).*/s, (path) => resolve(dirname(file), path)),
      `silences.${name}`,
    )
  const basic = password && Buffer.from(`${user}:${await read(password, 'password')}`).toString('base64')
  const authorization = token ? `Bearer ${await read(token, 'token')}` : basic && `Basic ${basic}`
  return alertmanagers.map((url) => new Alertmanager(url, authorization ? { authorization } : {}))
}
