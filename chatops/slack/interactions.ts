import { z } from 'zod'
import { type ChoiceWord, choiceWords } from '../message/message.ts'
import { type ChatEvent, refusedFor } from '../core/platform.ts'
import { type SlackContext, msOf, readable, slackThread, whyRefused } from './hear.ts'

/** https://docs.slack.dev/interactivity/implementing-slash-commands */
const commandSchema = z.object({
  text: z.string().default(''),
  user_id: z.string(),
  channel_id: z.string(),
  trigger_id: z.string(),
})

/** Converts a `/quorate` command. Its id is the trigger id, which can be used to open a form within three seconds. */
export async function readSlashCommand(context: SlackContext, body: unknown): Promise<ChatEvent | undefined> {
  const { text: written, user_id: user, channel_id: room, trigger_id: id } = commandSchema.parse(body)
  const person = await context.person(user)
  if (person.bot) return undefined
  const text = readable(written, context.self)
  // Commands carry no timestamp, and Slack delivers them immediately or not at all.
  const common = { id, place: { room }, by: { id: person.id }, atMs: Date.now() }
  return refusedFor(whyRefused(context, person, room), { kind: 'text', ...common, text, addressed: true })
}

/** https://docs.slack.dev/reference/interaction-payloads/block_actions-payload */
const clickSchema = z.object({
  user: z.object({ id: z.string() }),
  channel: z.object({ id: z.string() }),
  message: z.object({ ts: z.string(), thread_ts: z.string().optional(), bot_id: z.string().optional() }),
  trigger_id: z.string(),
  actions: z.tuple([z.object({ value: z.string(), action_ts: z.string() })]),
})

/** Converts a click on one of the bot's buttons. Returns undefined for other buttons. */
export async function readClick(context: SlackContext, body: unknown): Promise<ChatEvent | undefined> {
  const click = clickSchema.safeParse(body)
  if (!click.success) return undefined
  const { channel, message, user, trigger_id: id, actions } = click.data
  const [{ value, action_ts: at }] = actions
  if (message.bot_id !== context.self.bot || !isChoice(value)) return undefined
  const thread = slackThread(message)
  const place = { room: channel.id, ...(thread !== undefined && { thread }) }
  const person = await context.person(user.id)
  const common = { id, place, by: { id: person.id }, atMs: msOf(at) }
  const choice = { message: message.ts, word: value }
  return refusedFor(whyRefused(context, person, channel.id), { kind: 'choice', ...common, ...choice })
}

const isChoice = (word: string): word is ChoiceWord => choiceWords.some((known) => known === word)
