import { randomUUID } from 'node:crypto'
import type { ChoiceChange } from '../core/platform.ts'
import type { Choice, ChoiceWord } from '../message/message.ts'
import { signs, reactionChoice } from './choices.ts'
import type { MatrixClient } from './client.ts'
import { orUndefinedIfRefused } from './http.ts'

interface OwnMessage {
  /** The bot's user ID. */
  readonly self: string
  readonly room: string
  readonly id: string
}

/** Returns the requests that add a reaction for each of a message's choices and remove the reactions for old ones. */
export async function planReactions(
  client: MatrixClient,
  { self, room, id }: OwnMessage,
  choices: readonly Choice[],
): Promise<readonly ChoiceChange[]> {
  const present = new Map<ChoiceWord, string>()
  for await (const { sender, event_id: reaction, content } of client.related(room, id, 'm.annotation')) {
    const word = sender === self ? reactionChoice(content['m.relates_to'].key ?? '') : undefined
    if (word !== undefined) present.set(word, reaction)
  }
  const react = async (word: ChoiceWord): Promise<void> => {
    const relation = { rel_type: 'm.annotation', event_id: id, key: signs[word] }
    const sent = client.send(room, 'm.reaction', randomUUID(), { 'm.relates_to': relation })
    // An earlier attempt may have reached the server.
    await orUndefinedIfRefused(sent, 'M_DUPLICATE_ANNOTATION')
  }
  const words = choices.map(({ word }) => word)
  const added = words.filter((word) => !present.has(word))
  const removed = [...present].filter(([word]) => !words.includes(word))
  return [
    ...added.map((word) => ({ adds: true, send: () => react(word) })),
    ...removed.map(([, reaction]) => ({
      adds: false,
      send: () => client.redact(room, reaction, randomUUID()),
    })),
  ]
}
