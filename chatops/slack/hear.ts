import { z } from 'zod'
import { type ChatEvent, refusalReasons, refusedFor } from '../core/platform.ts'
import { isAnswerWord } from '../message/grammar.ts'
import type { SlackUser, SlackIdentity } from './account.ts'

/** A message, the same in events and in the history: https://docs.slack.dev/reference/events/message. */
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
   * For each channel, the time after which messages count. Slack retries for minutes, and so may deliver messages from
   * before the bot's first start.
   */
  readonly after: Readonly<Record<string, string>>
  person(user: string): Promise<SlackUser>
  /** True if the thread's first message is from the bot or mentions it. */
  isOwnThread(channel: string, thread: string): Promise<boolean>
}

/**
 * Converts a message. Returns undefined if the message does not concern the bot. The id is the same for a mention, a
 * message event, a retry and an entry of the history. An edit has an id of its own, and is always refused.
 */
export async function readEvent(
  context: SlackContext,
  channel: string,
  message: SlackMessage,
): Promise<ChatEvent | undefined> {
  const { user, ts, edited, text } = message
  const thread = threadOf(message)
  if (user === undefined || user === context.self.user || message.bot_id !== undefined) return undefined
  if (!writtenByPeople.has(message.subtype ?? 'none')) return undefined
  if ((edited?.ts ?? ts) <= (context.after[channel] ?? '')) return undefined
  // The id of a direct chat begins with D.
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
  return refusedFor(why, {
    kind: 'text',
    ...common,
    text: readable(text, context.self),
    addressed,
    ...(direct && { direct }),
  })
}

/** The thread of a reply. The first message of a thread counts as sent in the channel. */
export const threadOf = ({
  ts,
  thread_ts: thread,
}: Pick<SlackMessage, 'ts' | 'thread_ts'>): string | undefined => (thread === ts ? undefined : thread)

const writtenByPeople = new Set(['none', 'file_share', 'thread_broadcast'])

/** The reason to refuse a person in a channel, as a clause; undefined when the event is accepted. */
export const whyRefused = (
  { channels }: SlackContext,
  { refused }: SlackUser,
  channel: string,
): string | undefined =>
  refused ?? (channels.includes(channel) ? undefined : 'QUORATE_SLACK_CHANNELS does not name this channel')

export const mentions = (text: string, { user }: SlackIdentity): boolean =>
  text.includes(`<@${user}>`) || text.includes(`<@${user}|`) || typedMention.test(text)

/** Slack leaves a name as it is if the person does not choose it from the list. */
const typedMention = /^[@!]\u2060?quorate(?:[:,]|(?=\s|$))/i

/** Converts a timestamp of Slack: seconds with six decimals. Timestamps are also ids, and sort as text. */
export const msOf = (ts: string): number => Math.floor(Number(ts) * 1000)

/**
 * Converts a text back to what the person typed. Slack escapes three characters, writes links, people and channels as
 * `<target|label>`, and also turns host names into links. https://docs.slack.dev/messaging/formatting-message-text
 */
export function readable(text: string, self: SlackIdentity): string {
  return text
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
