import type { Message } from '../message/message.ts'
import { type Platform, Unavailable } from '../core/platform.ts'
import { type SlackIdentity, findSelf } from './account.ts'
import { slackErrorCode, openApi } from './api.ts'
import { renderForSlack, slackCapacity } from './blocks.ts'
import { modal } from './form.ts'
import { findPosted, metadataOf } from './history.ts'
import { listenToSlack } from './listen.ts'
import { type Log, safeLog } from './log.ts'
import type { SlackSettings } from './settings.ts'

/** Creates the Slack adapter. */
export function slackPlatform(settings: SlackSettings, write: Log = (line) => console.error(line)): Platform {
  const log = safeLog(write)
  const api = openApi(settings.botToken, settings.apiUrl, log)
  let known: SlackIdentity | undefined
  const self = async (): Promise<SlackIdentity> => (known ??= await findSelf(api))
  return {
    name: 'slack',
    // One message per second per channel, with short bursts, and 50 edits per minute:
    // https://docs.slack.dev/apis/web-api/rate-limits
    rate: { burst: 5, everyMs: 1_200 },
    capacity: slackCapacity,
    rooms: () => Promise.resolve(settings.channels),
    listen: (handlers, since, signal) => listenToSlack({ settings, api, log, self }, handlers, since, signal),
    async post({ key, place, message, again }) {
      const before = again ? await findPosted(api, await self(), place, key) : undefined
      if (before !== undefined) return before
      const { ts } = await api(({ chat: { postMessage } }) =>
        postMessage({
          channel: place.room,
          ...contentOf(message),
          metadata: metadataOf(key),
          ...(place.thread !== undefined && { thread_ts: place.thread }),
          mrkdwn: false,
          unfurl_links: false,
          unfurl_media: false,
        }),
      )
      if (ts === undefined) throw new Unavailable('Slack did not return the id of the new message.')
      return ts
    },
    async edit({ room }, id, message) {
      await api(({ chat }) => chat.update({ channel: room, ts: id, ...contentOf(message) }))
    },
    async showForm(heard, form) {
      // Opening a form requires a trigger id, which only commands and clicks have. Message ids contain a "/".
      const view = heard.id.includes('/') ? undefined : modal(form, heard.place)
      if (view === undefined) return false
      return api(({ views }) =>
        views.open({ trigger_id: heard.id, view }).then(
          () => true,
          (error: unknown) => (expired.has(slackErrorCode(error) ?? '') ? false : Promise.reject(error)),
        ),
      )
    },
  }
}

/** Disables link and mention parsing in both the blocks and the notification text. */
const contentOf = (message: Message) => ({
  ...renderForSlack(message),
  parse: 'none' as const,
  link_names: false,
})

/** https://docs.slack.dev/reference/methods/views.open */
const expired = new Set([
  'expired_trigger_id',
  'exchanged_trigger_id',
  'invalid_trigger_id',
  'trigger_expired',
  'trigger_exchanged',
])
