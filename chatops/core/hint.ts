import { didYouMean } from '../../dsl/util/near.ts'
import { isAnswerWord, parse, usages } from '../message/grammar.ts'
import { type Caller, reply } from './caller.ts'
import { findOffer } from './offer.ts'
import { type ChatEvent, isHere } from './platform.ts'
import { isAskedIn } from './questions.ts'
import { text, code } from '../../views/run/lines.ts'
import type { Message } from '../message/message.ts'
import { nearestCommand } from '../message/nearest.ts'

/**
 * Replies with a hint to a message that does not start with a mention but seems to be meant for the bot. Such a message
 * never counts as a decision, because users also talk to each other.
 */
export async function giveHint(caller: Caller, event: Extract<ChatEvent, { kind: 'text' }>): Promise<void> {
  const word = awaitedWord(caller, event.text)
  if (word === undefined && event.mentioned !== true) return
  const example = code(`@quorate ${word ?? 'help'}`)
  const click = word === undefined ? '' : ', or click the answer'
  const hint = text(
    'If that was meant for me, start with my name: ',
    example,
    `${click}. Nothing was changed.`,
  )
  await reply(caller, { lines: [hint] })
}

/**
 * Guesses which command a message means, such as `approve`, if a plan, question or paused run is waiting in its room or
 * thread.
 */
function awaitedWord(caller: Caller, said: string): string | undefined {
  const parsed = parse(/^\p{L}*/u.exec(said.trim())?.[0] ?? '')
  if (!parsed.ok) return undefined
  const { command } = parsed
  const { place } = caller.event
  if (command.kind === 'decide') {
    const isFollowed = caller.followedRuns.all().some(({ value }) => isHere(value.place, place))
    return isAskedIn(caller, place) || (isFollowed && isAnswerWord(said)) ? command.decision : undefined
  }
  if (command.kind !== 'answer') return undefined
  if (findOffer(caller) !== undefined) return command.yes ? 'yes' : 'no'
  if (place.thread === undefined || !isAskedIn(caller, place)) return undefined
  return command.yes ? 'approve' : 'reject'
}

/** Suggests a command for a message that is not a valid command. Returns undefined if there is no good guess. */
export async function guessCommand(caller: Caller, said: string): Promise<Message | string | undefined> {
  const words = said.toLowerCase().split(/[^\p{L}\d._-]+/u)
  const [first = ''] = words
  const awaited = awaitedWord(caller, said)
  if (awaited !== undefined && first !== 'answer') return meant(awaited)
  const isStop = first === 'stop'
  if (Object.hasOwn(usages, first) || (!isStop && didYouMean(first, Object.keys(usages)))) return undefined
  const { clusters = {} } = (await caller.files.inventory()) ?? {}
  const cluster = Object.keys(clusters).find((name) => words.includes(name.toLowerCase()))
  const nearest = !isStop && nearestCommand(said, [...(await caller.files.programs()).values()], clusters)
  if (nearest)
    return {
      lines: [
        text(`Nothing was started. The closest matching runbook is “${nearest.title}”. To use it, say:`),
        text(code(`@quorate ${nearest.command}`)),
      ],
    }
  if (words.includes('stop')) return meant('pause RUN', 'cancel RUN')
  const asksHow = words.some((word) => /^(wrong|ok|okay|down|health|healthy|broken|up|how)$/.test(word))
  return asksHow || cluster !== undefined ? meant(`status ${cluster ?? ''}`.trim()) : undefined
}

const meant = (...commands: readonly string[]): string =>
  `Did you mean ${commands.map((one) => `\`@quorate ${one}\``).join(' or ')}? Say "help" for all commands. Nothing was changed.`
