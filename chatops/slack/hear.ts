import { z } from 'zod'
import { type ChatEvent, refusalReasons, refusedFor } from '../core/platform.ts'
import { asPasted, isAnswerWord } from '../message/grammar.ts'
import type { SlackUser, SlackIdentity } from './account.ts'

/** A message. Events and the channel history use the same format: https://docs.slack.dev/reference/events/message. */
export const messageSchema = z.object({
  ts: z.string(),
  subtype: z.string().optional(),
  user: z.string().optional(),
  bot_id: z.string().optional(),
  text: z.string().default(''),
  thread_ts: z.string().optional(),
  latest_reply: z.string().optional(),
  edited: z.object({ ts: z.string() }).optional(),
  metadata: z.object({ event_type: z.string(), event_payload: z.record(z.string(), z.unknown()) }).optional(),
})

export type SlackMessage = z.infer<typeof messageSchema>

/** The context in which an event is interpreted. */
export interface SlackContext {
  readonly self: SlackIdentity
  readonly channels: readonly string[]
  /**
   * Per channel, the timestamp up to which messages are ignored. Slack retries for several minutes, so it may deliver
   * messages sent before the bot first started.
   */
  readonly after: Readonly<Record<string, string>>
  person(user: string): Promise<SlackUser>
  /** True if the thread's first message is from the bot or mentions it. */
  isOwnThread(channel: string, thread: string): Promise<boolean>
}

/**
 * Converts a message. Returns undefined if the message is not meant for the bot. The id is the same whether the message
 * arrives as a mention, a message event, a retry or a history entry. An edit gets its own id and is always rejected.
 */
export async function readSlackEvent(
  context: SlackContext,
  channel: string,
  message: SlackMessage,
): Promise<ChatEvent | undefined> {
  const { user, ts, edited, text } = message
  const thread = slackThread(message)
  if (user === undefined || user === context.self.user || message.bot_id !== undefined) return undefined
  if (!writtenByPeople.has(message.subtype ?? 'none')) return undefined
  if ((edited?.ts ?? ts) <= (context.after[channel] ?? '')) return undefined
  // Direct message channel ids start with D.
  const direct = channel.startsWith('D')
  const addressed = direct || mentions(text, context.self)
  if (!addressed) {
    if (!context.channels.includes(channel) || edited !== undefined) return undefined
    if (!(thread === undefined ? isAnswerWord(text) : await context.isOwnThread(channel, thread)))
      return undefined
  }
  const person = await context.person(user)
  if (person.bot || (!addressed && person.refused !== undefined)) return undefined
  const common = {
    id: `${channel}/${ts}${edited === undefined ? '' : `/${edited.ts}`}`,
    place: { room: channel, ...(thread !== undefined && { thread }) },
    by: { id: person.id },
    atMs: msOf(edited?.ts ?? ts),
  }
  const why =
    (direct ? person.refused : whyRefused(context, person, channel)) ??
    (edited === undefined ? undefined : refusalReasons.edited)
  const said = { text: readable(text, context.self), addressed, ...(direct && { direct }) }
  return refusedFor(why, { kind: 'text', ...common, ...said })
}

/** Returns the thread of a reply. The first message of a thread is treated as a channel message. */
export const slackThread = ({
  ts,
  thread_ts: thread,
}: Pick<SlackMessage, 'ts' | 'thread_ts'>): string | undefined => (thread === ts ? undefined : thread)

const writtenByPeople = new Set(['none', 'file_share', 'thread_broadcast'])

/** Returns why this user is rejected in this channel, as a clause, or undefined if the event is accepted. */
export const whyRefused = (
  { channels }: SlackContext,
  { refused }: SlackUser,
  channel: string,
): string | undefined =>
  refused ?? (channels.includes(channel) ? undefined : 'this channel is not listed in QUORATE_SLACK_CHANNELS')

export const mentions = (text: string, { user }: SlackIdentity): boolean =>
  text.includes(`<@${user}>`) || text.includes(`<@${user}|`) || typedMention.test(asPasted(text))

/** Slack leaves a mention as plain text unless the user picks the name from the autocomplete list. */
const typedMention = /^[@!]quorate(?:[:,]|(?=\s|$))/i

/** Converts a Slack timestamp (seconds with six decimals). Timestamps also serve as ids and sort as strings. */
export const msOf = (ts: string): number => Math.floor(Number(ts) * 1000)

/**
 * Restores the text that the user typed. Slack escapes three characters, encodes links, users and channels as
 * `<target|label>`, and turns host names into links. https://docs.slack.dev/messaging/formatting-message-text
 */
export function readable(text: string, self: SlackIdentity): string {
  return asPasted(text)
    .replace(typedMention, '')
    .replace(/<([^<>|]*)(?:\|([^<>]*))?>/g, (_, target: string, label: string | undefined) => {
      if (target === `@${self.user}`) return ' '
      if (target.startsWith('#') || target.startsWith('@')) return `${target[0]}${label ?? target.slice(1)}`
      return label ?? target.replace(/^mailto:/, '').replace(/^!/, '@')
    })
    .replace(/&(lt|gt|amp);/g, (_, name: string) => ({ lt: '<', gt: '>' })[name] ?? '&')
    .replace(/\u00A0/g, ' ')
    .replace(/ {2,}/g, ' ')
    .trim()
}
