import { parse } from '../message/grammar.ts'
import { text } from '../message/message.ts'
import { type Caller, reply } from './caller.ts'
import type { Gateway } from './gateway-parts.ts'
import { findOffer } from './offer.ts'
import { type ChatEvent, isSamePlace } from './platform.ts'

/**
 * Answers a text that does not begin with a mention, if it seems to be meant for the bot. Such a text never decides
 * anything, because people also talk to each other.
 */
export async function giveHint(
  gateway: Gateway,
  caller: Caller,
  heard: Extract<ChatEvent, { kind: 'text' }>,
): Promise<void> {
  const word = awaitedWord(gateway, caller, heard.text)
  if (word === undefined && heard.mentioned !== true) return
  const example = { kind: 'code', text: `@quorate ${word ?? 'help'}` } as const
  const click = word === undefined ? '' : ', or click the answer'
  await reply(gateway, heard, {
    lines: [text('If you mean me, begin with my name: ', example, `${click}. Nothing was done.`)],
  })
}

/** Returns the first word of a text, if it would answer a plan or a question that waits here. */
function awaitedWord(gateway: Gateway, caller: Caller, said: string): string | undefined {
  const parsed = parse(said.replace(/[.!]+$/, ''))
  if (!parsed.ok) return undefined
  const { command } = parsed
  const { place } = caller.heard
  const isAsked = gateway.questions
    .all()
    .some(({ value }) =>
      place.thread === undefined ? value.place.room === place.room : isSamePlace(value.place, place),
    )
  if (command.kind === 'decide') return isAsked ? command.decision : undefined
  if (command.kind !== 'answer') return undefined
  if (findOffer(gateway, caller) !== undefined) return command.yes ? 'yes' : 'no'
  return isAsked && place.thread !== undefined ? (command.yes ? 'approve' : 'reject') : undefined
}
