import { setTimeout as sleep } from 'node:timers/promises'
import type { PlatformHandlers } from '../core/platform.ts'
import { retryWhileUnavailable } from '../core/retry.ts'
import { createUserLookup, type SlackIdentity } from './account.ts'
import type { Api } from './api.ts'
import { createApp } from './events.ts'
import { createThreadCheck, readCursor, readMissed } from './history.ts'
import { receiveOverHttp } from './http.ts'
import type { Log } from './log.ts'
import type { SlackContext } from './hear.ts'
import type { SlackSettings } from './settings.ts'
import { receiveOverSocket } from './socket.ts'

export interface SlackListenOptions {
  readonly settings: SlackSettings
  readonly api: Api
  readonly log: Log
  self(): Promise<SlackIdentity>
}

/**
 * Forwards Slack events to the handlers. After each connection, and every few minutes, it also reads the channel
 * history for messages that Slack could not deliver. Only history reads advance the cursor, so a message that was
 * delivered but not stored is picked up again.
 */
export async function listenToSlack(
  { settings, api, log, self: findSelf }: SlackListenOptions,
  handlers: PlatformHandlers,
  since: string | undefined,
  signal: AbortSignal,
): Promise<void> {
  const ending = new AbortController()
  const either = AbortSignal.any([signal, ending.signal])
  const persistently = <Answer>(request: () => Promise<Answer>) =>
    retryWhileUnavailable({ signal: either, log }, request)
  let failure: unknown
  const failed = (error: unknown): void => {
    failure ??= error
    ending.abort()
  }
  try {
    const self = await persistently(findSelf)
    const context: SlackContext = {
      self,
      channels: settings.channels,
      after: {},
      person: createUserLookup(api, self),
      isOwnThread: createThreadCheck(api, self),
    }
    let cursor = readCursor(since)
    const catchUp = async (): Promise<void> => {
      const missed = await readMissed(api, context, cursor)
      await handlers.hear(missed.heard, JSON.stringify(missed.cursor))
      cursor = missed.cursor
    }
    // Before any event arrives, verify that the bot is in the channels and initialize any new cursor.
    await persistently(catchUp)
    const after = Object.fromEntries(Object.entries(cursor).map(([channel, { began }]) => [channel, began]))
    let wake = new AbortController()
    const connected = (): void => {
      handlers.listening()
      // Catch up on messages sent before the connection was established.
      wake.abort()
    }
    const { way, apiUrl, botToken } = settings
    const receiver =
      way.kind === 'http'
        ? receiveOverHttp(way, log)
        : receiveOverSocket({ ...way, apiUrl, log, signal: either, connected, failed })
    const app = createApp({ receiver, context: { ...context, after }, handlers, botToken, apiUrl, log })
    await app.start()
    // The Socket Mode receiver calls `connected` itself.
    if (way.kind === 'http') connected()
    try {
      for (;;) {
        const wakeOrEnd = AbortSignal.any([either, wake.signal])
        await sleep(CATCH_UP_EVERY_MS, undefined, { signal: wakeOrEnd }).catch(() => undefined)
        wake = new AbortController()
        await persistently(catchUp)
      }
    } finally {
      ending.abort()
      await app.stop()
    }
  } catch (error) {
    if (!signal.aborted) throw failure ?? error
  }
}

const CATCH_UP_EVERY_MS = 5 * 60_000
