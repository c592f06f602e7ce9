import { randomUUID } from 'node:crypto'
import type { ChoiceChange } from '../core/platform.ts'
import type { Choice, ChoiceWord } from '../message/message.ts'
import { signs, wordOf } from './choices.ts'
import type { MatrixClient } from './client.ts'
import { unlessRefused } from './http.ts'

interface OwnMessage {
  /** The bot's user ID. */
  readonly self: string
  readonly room: string
  readonly id: string
}

/** Returns the requests that add a reaction for each of a message's choices and remove the reactions for old ones. */
export async function planReactions(
  client: MatrixClient,
  message: OwnMessage,
  choices: readonly Choice[],
): Promise<readonly ChoiceChange[]> {
  const words = choices.map(({ word }) => word)
  const present = await ownReactions(client, message)
  const added = words.filter((word) => !present.has(word))
  const removed = [...present].filter(([word]) => !words.includes(word))
  return [
    ...added.map((word) => ({ adds: true, send: () => react(client, message, word) })),
    ...removed.map(([, reaction]) => ({
      adds: false,
      send: () => client.redact(message.room, reaction, randomUUID()),
    })),
  ]
}

async function ownReactions(
  client: MatrixClient,
  { self, room, id: message }: OwnMessage,
): Promise<ReadonlyMap<ChoiceWord, string>> {
  const reactions = new Map<ChoiceWord, string>()
  for await (const { sender, event_id: id, content } of client.related(room, message, 'm.annotation')) {
    const word = sender === self ? wordOf(content['m.relates_to'].key ?? '') : undefined
    if (word !== undefined) reactions.set(word, id)
  }
  return reactions
}

async function react(client: MatrixClient, { room, id }: OwnMessage, word: ChoiceWord): Promise<void> {
  const relation = { rel_type: 'm.annotation', event_id: id, key: signs[word] }
  const sent = client.send(room, 'm.reaction', randomUUID(), { 'm.relates_to': relation })
  // An earlier attempt may have reached the server.
  await unlessRefused(sent, 'M_DUPLICATE_ANNOTATION')
}
