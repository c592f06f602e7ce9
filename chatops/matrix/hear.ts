import { createCache } from '../core/cache.ts'
import { type ChatEvent, refusalReasons, refusedFor } from '../core/platform.ts'
import { isAnswerWord } from '../message/grammar.ts'
import { isMentioned, readText, type MatrixIdentity } from './addressed.ts'
import { wordOf } from './choices.ts'
import type { MatrixClient } from './client.ts'
import { latest, type MatrixEvent, threadOf } from './events.ts'
import { unlessRefused } from './http.ts'
import { whyForeign } from './trust.ts'

/** The context in which an event is interpreted. */
export interface MatrixContext {
  readonly client: MatrixClient
  readonly self: MatrixIdentity
  /** Homeservers whose accounts are accepted, in addition to the bot's own. */
  readonly trust: readonly string[]
  /** Returns an event as originally sent. Results are cached. */
  readonly find: (room: string, id: string) => Promise<MatrixEvent | undefined>
}

export function createContext(
  client: MatrixClient,
  self: MatrixIdentity,
  trust: readonly string[],
): MatrixContext {
  // Events are immutable; an edit is a separate event.
  const cache = createCache<MatrixEvent | undefined>()
  // The server denies access to events from before the bot joined.
  const find = (room: string, id: string) => cache(id, () => unlessRefused(client.event(room, id)))
  return { client, self, trust, find }
}

/** Converts a Matrix event to a `ChatEvent`. Returns undefined if it is not meant for the bot. Throws like `Ask`. */
export async function readEvent(
  context: MatrixContext,
  room: string,
  event: MatrixEvent,
): Promise<ChatEvent | undefined> {
  if (event.sender === context.self.id) return undefined
  if (event.type === 'm.reaction') return choiceIn(context, room, event)
  return event.type === 'm.room.message' ? textIn(context, room, event) : undefined
}

async function textIn(
  context: MatrixContext,
  room: string,
  event: MatrixEvent,
): Promise<ChatEvent | undefined> {
  const { 'm.relates_to': relation, 'm.new_content': edited } = event.content
  const isEdit = relation.rel_type === 'm.replace'
  const message = isEdit ? edited : event.content
  if (message?.msgtype !== 'm.text') return undefined
  const { text, addressed } = readText(context.self, message, relation['m.in_reply_to'] !== undefined)
  if (!addressed && isEdit) return undefined
  const original = isEdit ? await context.find(room, relation.event_id ?? '') : event
  const thread = original && (await threadFor(context, room, original))
  const mentioned = !addressed && isMentioned(context.self, message, text)
  const concernsBot =
    addressed ||
    mentioned ||
    (thread === undefined ? isAnswerWord(text) : await isOwnThread(context, room, thread))
  if (!concernsBot) return undefined
  const whySender = await whyRefused(context, room, event.sender)
  if (!addressed && whySender !== undefined) return undefined
  const why = isEdit ? refusalReasons.edited : whySender
  return refusedFor(why, {
    kind: 'text',
    ...commonFields(room, thread, event),
    text,
    addressed,
    ...(mentioned && { mentioned }),
  })
}

/** Converts a direct message, which does not need a mention. Throws like `Ask`. */
export async function readDirectMessage(
  context: MatrixContext,
  room: string,
  event: MatrixEvent,
): Promise<ChatEvent | undefined> {
  const { type, sender, content } = event
  if (sender === context.self.id || type !== 'm.room.message' || content.msgtype !== 'm.text')
    return undefined
  if (content['m.relates_to'].rel_type === 'm.replace') return undefined
  const { text } = readText(context.self, content, content['m.relates_to']['m.in_reply_to'] !== undefined)
  const why = await whyRefused(context, room, sender)
  return refusedFor(why, {
    kind: 'text',
    ...commonFields(room, undefined, event),
    text,
    addressed: true,
    direct: true,
  })
}

async function choiceIn(
  context: MatrixContext,
  room: string,
  event: MatrixEvent,
): Promise<ChatEvent | undefined> {
  const { key = '', event_id: message = '' } = event.content['m.relates_to']
  const word = wordOf(key)
  if (word === undefined) return undefined
  // Bypass the cache, because an edit may have changed the choices.
  const target = await unlessRefused(context.client.event(room, message))
  if (target?.sender !== context.self.id) return undefined
  // Invalid or late choices also get a reply. Any other reaction is just conversation.
  const isMeant =
    latest(target)['quorate.choices'].length > 0 || target.content['quorate.choices'].includes(word)
  if (!isMeant) return undefined
  const common = commonFields(room, threadOf(target.content), event)
  const why = await whyRefused(context, room, event.sender)
  return refusedFor(why, { kind: 'choice', ...common, message, word })
}

const commonFields = (room: string, thread: string | undefined, event: MatrixEvent) => ({
  id: event.event_id,
  place: { room, ...(thread !== undefined && { thread }) },
  by: { id: event.sender },
  atMs: event.origin_server_ts,
})

/** Returns an event's thread. A reply to a bot message is treated as part of that message's thread. */
async function threadFor(
  context: MatrixContext,
  room: string,
  { content }: MatrixEvent,
): Promise<string | undefined> {
  const thread = threadOf(content)
  const repliedTo = content['m.relates_to']['m.in_reply_to']?.event_id
  if (thread !== undefined || repliedTo === undefined) return thread
  const original = await context.find(room, repliedTo)
  if (original?.sender !== context.self.id) return undefined
  return threadOf(original.content) ?? repliedTo
}

/** Returns whether the thread's first message was sent by the bot or addressed to it. */
async function isOwnThread({ self, find }: MatrixContext, room: string, thread: string): Promise<boolean> {
  const first = await find(room, thread)
  return first !== undefined && (first.sender === self.id || readText(self, first.content, true).addressed)
}

async function whyRefused(
  { client, self, trust }: MatrixContext,
  room: string,
  userId: string,
): Promise<string | undefined> {
  const foreign = whyForeign(userId, self.id, trust)
  if (foreign !== undefined) return foreign
  const member = await client.state(room, 'm.room.member', userId)
  return member?.['kind'] === 'guest' ? refusalReasons.guest : undefined
}
