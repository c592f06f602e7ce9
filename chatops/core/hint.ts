import { didYouMean } from '../../dsl/util/near.ts'
import { isAnswerWord, parse, usages } from '../message/grammar.ts'
import { text } from '../message/message.ts'
import { type Caller, reply } from './caller.ts'
import type { Gateway } from './gateway-parts.ts'
import { findOffer } from './offer.ts'
import { type ChatEvent, isHere } from './platform.ts'
import { isAskedIn } from './questions.ts'

/**
 * Answers a text that does not begin with a mention, if it seems to be meant for the bot. Such a text never decides
 * anything, because people also talk to each other.
 */
export async function giveHint(
  gateway: Gateway,
  caller: Caller,
  event: Extract<ChatEvent, { kind: 'text' }>,
): Promise<void> {
  const word = awaitedWord(gateway, caller, event.text)
  if (word === undefined && event.mentioned !== true) return
  const example = { kind: 'code', text: `@quorate ${word ?? 'help'}` } as const
  const click = word === undefined ? '' : ', or click the answer'
  await reply(gateway, event, {
    lines: [text('If you mean me, begin with my name: ', example, `${click}. Nothing was done.`)],
  })
}

/** Returns the word with which a text would answer what waits here: a plan, a question or a paused run. */
function awaitedWord(gateway: Gateway, caller: Caller, said: string): string | undefined {
  const parsed = parse(/^\p{L}*/u.exec(said.trim())?.[0] ?? '')
  if (!parsed.ok) return undefined
  const { command } = parsed
  const { place } = caller.event
  if (command.kind === 'decide') {
    const isFollowed = gateway.followedRuns.all().some(({ value }) => isHere(value.place, place))
    return isAskedIn(gateway, place) || (isFollowed && isAnswerWord(said)) ? command.decision : undefined
  }
  if (command.kind !== 'answer') return undefined
  if (findOffer(gateway, caller) !== undefined) return command.yes ? 'yes' : 'no'
  return isAskedIn(gateway, place) && place.thread !== undefined
    ? command.yes
      ? 'approve'
      : 'reject'
    : undefined
}

/** Suggests a command for a sentence that is none. Returns undefined if nothing in it tells what is meant. */
export async function guessCommand(
  gateway: Gateway,
  caller: Caller,
  said: string,
): Promise<string | undefined> {
  const words = said.toLowerCase().split(/[^\p{L}\d._-]+/u)
  const [first = ''] = words
  const awaited = awaitedWord(gateway, caller, said)
  if (awaited !== undefined && first !== 'answer') return meant(awaited)
  if (
    Object.hasOwn(usages, first) ||
    (didYouMean(first, Object.keys(usages)) !== undefined && first !== 'stop')
  )
    return undefined
  const cluster = Object.keys((await gateway.files.inventory())?.clusters ?? {}).find((name) =>
    words.includes(name.toLowerCase()),
  )
  const runbooks = [...(await gateway.files.programs()).keys()]
  const runbook = runbooks.find((name) => words.some((word) => name === word || name === `etcd-${word}`))
  if (runbook !== undefined) return meant(`run ${runbook}${cluster === undefined ? '' : ` on ${cluster}`}`)
  if (words.includes('stop')) return meant('pause RUN" or "cancel RUN')
  const asksHow = words.some((word) => /^(wrong|ok|okay|down|health|healthy|broken|up|how)$/.test(word))
  return asksHow || cluster !== undefined ? meant(`status ${cluster ?? ''}`.trim()) : undefined
}

const meant = (command: string): string =>
  `Did you mean "${command}"? Say "help" for all commands. Nothing was done.`
