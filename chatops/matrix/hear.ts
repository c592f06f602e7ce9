import type { createCache } from '../core/cache.ts'
import { type ChatEvent, refusalReasons, refusedFor } from '../core/platform.ts'
import { isAnswerWord } from '../message/grammar.ts'
import { isMentioned, messageText, type MatrixIdentity } from './addressed.ts'
import { reactionChoice } from './choices.ts'
import type { MatrixClient } from './client.ts'
import { latest, type MatrixEvent, matrixThread } from './events.ts'
import { orUndefinedIfRefused } from './http.ts'
import { whyAccountRefused } from './trust.ts'

/** The context in which an event is interpreted. */
export interface MatrixContext {
  readonly client: MatrixClient
  readonly self: MatrixIdentity
  /** Homeservers whose accounts are accepted, in addition to the bot's own. */
  readonly trust: readonly string[]
  /** Events are immutable, and so can be cached; an edit is a separate event. */
  readonly cache: ReturnType<typeof createCache<MatrixEvent | undefined>>
}

/** The context of the events in one room. */
export type RoomContext = MatrixContext & { readonly room: string }

/** Returns an event as originally sent. The server denies access to events from before the bot joined. */
const findEvent = ({ client, cache, room }: RoomContext, id: string) =>
  cache(id, () => orUndefinedIfRefused(client.event(room, id)))

/** Converts a Matrix event to a `ChatEvent`. Returns undefined if it is not meant for the bot. Throws like `ask`. */
export async function readMatrixEvent(
  context: RoomContext,
  event: MatrixEvent,
): Promise<ChatEvent | undefined> {
  if (event.sender === context.self.id) return undefined
  if (event.type === 'm.reaction') return choiceIn(context, event)
  return event.type === 'm.room.message' ? textIn(context, event) : undefined
}

async function textIn(context: RoomContext, event: MatrixEvent): Promise<ChatEvent | undefined> {
  const { 'm.relates_to': relation, 'm.new_content': edited } = event.content
  const isEdit = relation.rel_type === 'm.replace'
  const message = isEdit ? edited : event.content
  if (message?.msgtype !== 'm.text') return undefined
  const { text, addressed } = messageText(context.self, message, relation['m.in_reply_to'] !== undefined)
  if (!addressed && isEdit) return undefined
  const original = isEdit ? await findEvent(context, relation.event_id ?? '') : event
  const thread = original && (await threadFor(context, original))
  const mentioned = !addressed && isMentioned(context.self, message, text)
  const concernsBot =
    addressed || mentioned || (thread === undefined ? isAnswerWord(text) : await isOwnThread(context, thread))
  if (!concernsBot) return undefined
  const whySender = await whyRefused(context, event.sender)
  if (!addressed && whySender !== undefined) return undefined
  const why = isEdit ? refusalReasons.edited : whySender
  const common = commonFields(context, thread, event)
  return refusedFor(why, { kind: 'text', ...common, text, addressed, ...(mentioned && { mentioned }) })
}

/** Converts a direct message, which does not need a mention. Throws like `ask`. */
export async function readDirectMessage(
  context: RoomContext,
  event: MatrixEvent,
): Promise<ChatEvent | undefined> {
  const { type, sender, content } = event
  if (sender === context.self.id || type !== 'm.room.message' || content.msgtype !== 'm.text')
    return undefined
  if (content['m.relates_to'].rel_type === 'm.replace') return undefined
  const { text } = messageText(context.self, content, content['m.relates_to']['m.in_reply_to'] !== undefined)
  const why = await whyRefused(context, sender)
  const common = commonFields(context, undefined, event)
  return refusedFor(why, { kind: 'text', ...common, text, addressed: true, direct: true })
}

async function choiceIn(context: RoomContext, event: MatrixEvent): Promise<ChatEvent | undefined> {
  const { key = '', event_id: message = '' } = event.content['m.relates_to']
  const word = reactionChoice(key)
  if (word === undefined) return undefined
  // Bypass the cache, because an edit may have changed the choices.
  const target = await orUndefinedIfRefused(context.client.event(context.room, message))
  if (target?.sender !== context.self.id) return undefined
  // Invalid or late choices also get a reply. Any other reaction is just conversation.
  const isMeant =
    latest(target)['quorate.choices'].length > 0 || target.content['quorate.choices'].includes(word)
  if (!isMeant) return undefined
  const common = commonFields(context, matrixThread(target.content), event)
  const why = await whyRefused(context, event.sender)
  return refusedFor(why, { kind: 'choice', ...common, message, word })
}

const commonFields = ({ room }: RoomContext, thread: string | undefined, event: MatrixEvent) => ({
  id: event.event_id,
  place: { room, ...(thread !== undefined && { thread }) },
  by: { id: event.sender },
  atMs: event.origin_server_ts,
})

/** Returns an event's thread. A reply to a bot message is treated as part of that message's thread. */
async function threadFor(context: RoomContext, { content }: MatrixEvent): Promise<string | undefined> {
  const thread = matrixThread(content)
  const repliedTo = content['m.relates_to']['m.in_reply_to']?.event_id
  if (thread !== undefined || repliedTo === undefined) return thread
  const original = await findEvent(context, repliedTo)
  if (original?.sender !== context.self.id) return undefined
  return matrixThread(original.content) ?? repliedTo
}

/** Returns whether the thread's first message was sent by the bot or addressed to it. */
async function isOwnThread(context: RoomContext, thread: string): Promise<boolean> {
  const { self } = context
  const first = await findEvent(context, thread)
  return first !== undefined && (first.sender === self.id || messageText(self, first.content, true).addressed)
}

async function whyRefused({ client, self, trust, room }: RoomContext, userId: string) {
  const foreign = whyAccountRefused(userId, self.id, trust)
  if (foreign !== undefined) return foreign
  const member = await client.state(room, 'm.room.member', userId)
  return member?.['kind'] === 'guest' ? refusalReasons.guest : undefined
}
