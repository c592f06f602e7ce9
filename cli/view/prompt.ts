import { boundTo } from '../../client/decide.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { mayDecide } from '../../dsl/policy/deciders.ts'
import type { UpdateName } from '../../workflows/contract/ports.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'

/** The state of the prompt below a run. `press` computes the next state and the effect of a key. */
export type Prompt =
  /** `wasTyping` ignores the rest of an interrupted comment, whose letters would otherwise choose decisions. */
  | { readonly kind: 'idle'; readonly said?: Said; readonly wasTyping?: true }
  /** The user is typing an optional comment, or the text or value that the question requires. */
  | { readonly kind: 'typing'; readonly choice: PromptChoice; readonly text: string }
  /** The user is confirming a decision that is hard to undo. */
  | { readonly kind: 'confirming'; readonly choice: PromptChoice; readonly text: string }
  | { readonly kind: 'sending'; readonly choice: PromptChoice }

export interface Said {
  readonly text: string
  readonly bad: boolean
}

/** A decision, and the question that was on screen when the user chose the decision. */
export interface PromptChoice {
  readonly decision: UpdateName
  readonly bound: Pick<UpdateArgument, 'step' | 'ask' | 'hash'>
  /** The step named in the prompt. */
  readonly about: string
  /** The effect of the decision. If set, the user must confirm. */
  readonly consequence?: string
  /** The text that the user must type instead of a comment. */
  readonly types?: string
}

export type PromptEffect =
  | { readonly kind: 'decide'; readonly choice: PromptChoice; readonly comment: string }
  | { readonly kind: 'leave' }

export interface PromptUpdate {
  readonly prompt: Prompt
  readonly effect?: PromptEffect
}

/** A key from `keysIn`: a printable character, or a name such as `enter`. */
export type Key = string

export const idle: Prompt = { kind: 'idle' }

/** The decisions bound to each key. A run never offers two decisions with the same key at once. */
const letters: Readonly<Record<string, readonly UpdateName[]>> = {
  r: ['retry'],
  s: ['skip'],
  b: ['rollback'],
  a: ['abort'],
  y: ['approve'],
  c: ['confirm'],
  e: ['answer'],
  n: ['reject'],
  p: ['pause', 'resume'],
}

export const decisionWords: Readonly<Record<UpdateName, string>> = {
  retry: 'retry',
  skip: 'skip',
  rollback: 'roll back',
  abort: 'abort',
  approve: 'approve (yes)',
  confirm: 'confirm (done)',
  answer: 'answer',
  reject: 'reject (no)',
  pause: 'pause',
  resume: 'resume',
}

/** Returns the decisions that are currently available, with their keys. */
export function offeredKeys({ open, status }: RunSnapshot): readonly (readonly [string, UpdateName])[] {
  const offers = open ? (status?.decisions?.offers ?? []) : []
  return Object.entries(letters).flatMap(([letter, names]) =>
    names.filter((name) => offers.includes(name)).map((name) => [letter, name] as const),
  )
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

/** Returns the next prompt and the effect of a key. */
export function press(prompt: Prompt, key: Key, run: RunSnapshot): PromptUpdate {
  if (key === 'ctrl-c') return { prompt: idle, effect: { kind: 'leave' } }
  switch (prompt.kind) {
    case 'idle':
      if (prompt.wasTyping) return { prompt: key === 'escape' ? idle : prompt }
      return chosen(key, run)
    case 'typing':
      return typed(prompt, key)
    case 'confirming':
      return confirmed(prompt, key)
    case 'sending':
      return { prompt }
  }
}

/** Cancels the prompt if the question has changed or another user has decided. */
export function withRun(prompt: Prompt, run: RunSnapshot): Prompt {
  if (prompt.kind !== 'typing' && prompt.kind !== 'confirming') return prompt
  const { decision, bound } = prompt.choice
  const same = boundNow(decision, run)
  const offered = run.open && (run.status === undefined || offers(run, decision))
  const stands = run.status === undefined || (same.step === bound.step && same.ask === bound.ask)
  if (offered && stands) return prompt
  return {
    kind: 'idle',
    wasTyping: true,
    said: { text: 'The question has changed or closed, so nothing was sent. Press Esc.', bad: true },
  }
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

function chosen(key: Key, run: RunSnapshot): PromptUpdate {
  const letter = key.toLowerCase()
  if (letter === 'q') return { prompt: idle, effect: { kind: 'leave' } }
  const names = letters[letter] ?? []
  const decision = names.find((name) => offers(run, name))
  if (decision !== undefined) return begun(decision, run)
  const [first] = names
  return { prompt: first === undefined ? idle : { kind: 'idle', said: notOffered(first, run) } }
}

const offers = ({ status }: RunSnapshot, name: UpdateName): boolean =>
  status?.decisions?.offers.includes(name) === true

function notOffered(name: UpdateName, { status }: RunSnapshot): Said {
  const why = status?.decisions?.withheld[name]
  const text =
    status === undefined
      ? 'No worker is responding for this run, so it cannot accept decisions right now.'
      : `${name} is not possible: ${why ?? 'the run does not currently offer it'}.`
  return { text, bad: true }
}

/** Starts a decision. `resume` is sent immediately; for all others, the user can type a comment first. */
function begun(decision: UpdateName, run: RunSnapshot): PromptUpdate {
  const choice = choiceOf(decision, run)
  if (decision === 'resume') return sent(choice, '')
  return { prompt: { kind: 'typing', choice, text: '' } }
}

function choiceOf(decision: UpdateName, run: RunSnapshot): PromptChoice {
  const { waiting } = run.status?.view ?? {}
  const types = decision === 'confirm' ? waiting?.approval?.typed : undefined
  const about = ofRun(decision) ? '' : `“${waiting?.failure.summary ?? ''}”`
  const consequence = consequenceOf(decision, waiting?.takesBack ?? [])
  return {
    decision,
    bound: boundNow(decision, run),
    about,
    ...(consequence !== undefined && { consequence }),
    ...(types !== undefined && { types }),
  }
}

function consequenceOf(decision: UpdateName, takesBack: readonly string[]): string | undefined {
  if (decision === 'abort') return 'The run will stop and leave everything as it is.'
  if (decision === 'approve') return 'The run will continue.'
  if (decision !== 'rollback') return undefined
  return takesBack.length === 0
    ? 'There is nothing to undo. The run will stop.'
    : `The run will undo these steps, in order: ${takesBack.join('; ')}. It will then stop.`
}

function boundNow(decision: UpdateName, { status }: RunSnapshot): PromptChoice['bound'] {
  return ofRun(decision) ? {} : boundTo(status)
}

const ofRun = (decision: UpdateName): boolean => decision === 'pause' || decision === 'resume'

function typed(prompt: Extract<Prompt, { kind: 'typing' }>, key: Key): PromptUpdate {
  const { choice, text } = prompt
  switch (key) {
    case 'escape':
      return { prompt: idle }
    case 'enter':
      if (choice.consequence === undefined) return sent(choice, text.trim())
      return { prompt: { kind: 'confirming', choice, text: text.trim() } }
    case 'backspace':
      return { prompt: { ...prompt, text: Array.from(text).slice(0, -1).join('') } }
    case 'ctrl-u':
      return { prompt: { ...prompt, text: '' } }
    default:
      return { prompt: text.length < longestComment ? { ...prompt, text: text + key } : prompt }
  }
}

function confirmed(prompt: Extract<Prompt, { kind: 'confirming' }>, key: Key): PromptUpdate {
  if (key.toLowerCase() === 'y') return sent(prompt.choice, prompt.text)
  if (key.toLowerCase() === 'n' || key === 'escape' || key === 'enter')
    return { prompt: { kind: 'idle', said: { text: 'No decision was sent.', bad: false } } }
  return { prompt }
}

const sent = (choice: PromptChoice, comment: string): PromptUpdate => ({
  prompt: { kind: 'sending', choice },
  effect: { kind: 'decide', choice, comment },
})

/** Runs reject longer comments. */
const longestComment = 1000
