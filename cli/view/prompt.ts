import { boundTo } from '../../client/decide.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { mayDecide } from '../../dsl/policy/deciders.ts'
import { questionView } from '../../views/run/question.ts'
import type { UpdateName } from '../../workflows/contract/ports.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'

/**
 * The state of the prompt below a run. An answer is one line: a word or its letter, an optional comment, and Enter. Any
 * other line sends nothing. `press` computes the next state and the effect of a key.
 */
export interface Prompt {
  /** The number of the question on screen. */
  readonly ask: number | undefined
  /** The line so far. */
  readonly text: string
  /** Keys before this time were typed for something else, and are ignored. */
  readonly readyMs: number
  readonly sending?: UpdateName | undefined
  /** Set once the run has accepted this user's answer to the question. */
  readonly isAnswered?: boolean
  readonly said?: Said | undefined
}

export interface Said {
  readonly text: string
  readonly bad: boolean
  readonly atMs: number
}

export type PromptEffect =
  | { readonly kind: 'decide'; readonly decision: UpdateName; readonly argument: UpdateArgument }
  | { readonly kind: 'leave' }

export interface PromptUpdate {
  readonly prompt: Prompt
  readonly effect?: PromptEffect
}

/** A key from `keysIn`: a printable character, or a name such as `enter`. */
export type Key = string

export const idle: Prompt = { ask: undefined, text: '', readyMs: 0 }

/** The words for each decision. The first is its letter. A run never offers two decisions with the same letter. */
const words: readonly (readonly [UpdateName, string, ...string[]])[] = [
  ['approve', 'y', 'yes'],
  ['confirm', 'c', 'done'],
  ['answer', 'e'],
  ['reject', 'n', 'no'],
  ['retry', 'r'],
  ['skip', 's'],
  ['rollback', 'b'],
  ['abort', 'a'],
  ['pause', 'p'],
  ['resume', 'p'],
]

/** Returns the decisions that the prompt takes, with their letters. At a question, these are its answers. */
export function offeredKeys({ open, status }: RunSnapshot): readonly (readonly [string, UpdateName])[] {
  const { waiting } = status?.view ?? {}
  const answers = waiting && ['resume', ...questionView(waiting).choices.map(({ kind }) => kind)]
  const isOffered = (name: UpdateName) =>
    open && status?.decisions?.offers.includes(name) && (answers?.includes(name) ?? true)
  return words.filter(([name]) => isOffered(name)).map(([name, letter]) => [letter, name] as const)
}

export interface PromptUser {
  readonly name: string
  readonly signs: boolean
}

/** Returns the run with its offered decisions limited to those that the policy allows for this user. */
export function forPerson(run: RunSnapshot, person: PromptUser | undefined): RunSnapshot {
  const { status } = run
  const { waiting } = status?.view ?? {}
  if (person === undefined || status?.decisions === undefined || waiting === undefined) return run
  const unsigned = waiting.signedOnly === true && !person.signs
  const barred: readonly UpdateName[] = waiting.offers.filter(
    (kind) => unsigned || !mayDecide(person.name, waiting.deciders?.[kind]),
  )
  const why = unsigned
    ? 'only signed decisions are accepted; set QUORATE_KEY'
    : `the policy does not allow it for ${person.name}`
  const decisions = {
    offers: status.decisions.offers.filter((name) => !barred.includes(name)),
    withheld: { ...status.decisions.withheld, ...Object.fromEntries(barred.map((name) => [name, why])) },
  }
  return { ...run, status: { ...status, decisions } }
}

/** The time for which the keyboard must be quiet after a question appears. Nobody reads a question faster. */
export const quietMs = 500

/** Drops the line if the question has changed, because it was typed for the previous one, or for none. */
export function withRun(prompt: Prompt, { status }: RunSnapshot, nowMs: number): Prompt {
  const ask = status?.view.waiting?.ask
  if (status === undefined || ask === prompt.ask) return prompt
  const said = prompt.text === '' ? prompt.said : dropped(nowMs)
  return { ask, text: '', readyMs: nowMs + quietMs, sending: prompt.sending, said }
}

const dropped = (atMs: number): Said => ({
  text: 'The question has changed, so what you typed was not sent.',
  bad: true,
  atMs,
})

/** Shows the response to a decision that was sent at the question `ask`. */
export const withResponse = (prompt: Prompt, said: Said, ask: number | undefined): Prompt => ({
  ...prompt,
  sending: undefined,
  said,
  ...(!said.bad && ask !== undefined && ask === prompt.ask && { isAnswered: true }),
})

/** Returns the next prompt and the effect of a key. */
export function press(prompt: Prompt, key: Key, run: RunSnapshot, nowMs: number): PromptUpdate {
  const { text } = prompt
  if (key === 'ctrl-c') return { prompt, effect: { kind: 'leave' } }
  if (prompt.sending) return { prompt }
  if (nowMs < prompt.readyMs) return { prompt: { ...prompt, readyMs: nowMs + quietMs } }
  if (text === '' && key.toLowerCase() === 'q') return { prompt, effect: { kind: 'leave' } }
  if (key === 'enter') return text === '' ? { prompt } : entered({ ...prompt, text: '' }, text, run, nowMs)
  return { prompt: { ...prompt, said: undefined, text: edited(text, key) } }
}

/** Applies a key other than Enter to a line. */
export function edited(text: string, key: Key): string {
  if (key === 'escape' || key === 'ctrl-u') return ''
  if (key === 'backspace') return Array.from(text).slice(0, -1).join('')
  return text.length < longestLine ? `${text}${key}`.trimStart() : text
}

/** Runs reject longer comments. */
const longestLine = 1000

/** Splits a line into the decisions that its first word can mean, the offered one among them, and the rest. */
export function readLine(text: string, run: RunSnapshot) {
  const [, word = '', rest = ''] = /^(\S*)\s*(.*)$/s.exec(text.trim()) ?? []
  const meant = words.filter((all) => all.includes(word.toLowerCase())).map(([name]) => name)
  return { word, rest, meant, decision: offeredKeys(run).find(([, name]) => meant.includes(name))?.[1] }
}

function entered(prompt: Prompt, line: string, run: RunSnapshot, atMs: number): PromptUpdate {
  const { word, rest, meant, decision } = readLine(line, run)
  if (decision === undefined) {
    const text = `${whyNotOffered(word, meant[0], run)} Nothing was sent.`
    return { prompt: { ...prompt, said: { text, bad: true, atMs } } }
  }
  const isTyped = decision === 'confirm' && run.status?.view.waiting?.approval?.typed !== undefined
  const field = decision === 'answer' ? 'value' : isTyped ? 'typed' : 'comment'
  const bound = decision === 'pause' || decision === 'resume' ? {} : boundTo(run.status)
  const argument = { ...bound, ...(rest !== '' && { [field]: rest }) }
  return {
    prompt: { ...prompt, said: undefined, sending: decision },
    effect: { kind: 'decide', decision, argument },
  }
}

function whyNotOffered(word: string, name: UpdateName | undefined, { status }: RunSnapshot): string {
  if (status === undefined)
    return 'No worker is responding for this run, so it cannot accept decisions right now.'
  const why = name && status.decisions?.withheld[name]
  return why ? `${name} is not possible: ${why}.` : `"${word}" is not one of the answers.`
}

/** Splits terminal input into keys. Pasted text yields many keys. Arrow keys are ignored. */
export function keysIn(chunk: string): readonly Key[] {
  // oxlint-disable-next-line no-control-regex -- that is how terminals send arrows
  const characters = Array.from(chunk.replace(/\u001b(?:\[[0-9;?]*[ -/]*[@-~]|O.)/g, ''))
  return characters.flatMap((character) => named[character] ?? (/\p{C}/u.test(character) ? [] : character))
}

const named: Readonly<Record<string, Key>> = {
  '\u0003': 'ctrl-c',
  '\u0015': 'ctrl-u',
  '\u001b': 'escape',
  '\r': 'enter',
  '\n': 'enter',
  '\u007f': 'backspace',
  '\b': 'backspace',
}
