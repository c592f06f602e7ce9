import { boundTo } from '../../client/decide.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { mayDecide } from '../../dsl/policy/deciders.ts'
import type { UpdateName } from '../../workflows/contract/ports.ts'
import type { UpdateArgument } from '../../workflows/contract/run-api.ts'

/** The state of the prompt below a run. `press` changes it and returns the effect of a key. */
export type Prompt =
  | { readonly kind: 'idle'; readonly said?: Said }
  /** The person types an optional comment, or the text or the value that the question needs. */
  | { readonly kind: 'typing'; readonly choice: PromptChoice; readonly text: string }
  /** The person confirms a decision that is hard to undo. */
  | { readonly kind: 'confirming'; readonly choice: PromptChoice; readonly text: string }
  | { readonly kind: 'sending'; readonly choice: PromptChoice }

export interface Said {
  readonly text: string
  readonly bad: boolean
}

/** A decision, and the question that the person saw when they began. */
export interface PromptChoice {
  readonly decision: UpdateName
  readonly bound: Pick<UpdateArgument, 'step' | 'ask' | 'hash'>
  /** The step in the prompt. */
  readonly about: string
  /** The effect of the decision. If it is set, the person has to confirm. */
  readonly consequence?: string
  /** The text that the person has to type, instead of a comment. */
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

/** The decisions of each key. A run never offers two decisions of one key at the same time. */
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

/** Returns the decisions that are possible now, with their keys. */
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

/** Returns the run with only the decisions on offer that its policy allows this person. */
export function forPerson(run: RunSnapshot, person: PromptUser | undefined): RunSnapshot {
  const { status } = run
  const { waiting } = status?.view ?? {}
  if (person === undefined || status?.decisions === undefined || waiting === undefined) return run
  const unsigned = waiting.signedOnly === true && !person.signs
  const barred: readonly UpdateName[] = waiting.offers.filter(
    (kind) => unsigned || !mayDecide(person.name, waiting.deciders?.[kind]),
  )
  const why = unsigned
    ? 'only signed decisions count: set QUORATE_KEY'
    : `the policy does not allow it to ${person.name}`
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
      return chosen(key, run)
    case 'typing':
      return typed(prompt, key)
    case 'confirming':
      return confirmed(prompt, key)
    case 'sending':
      return { prompt }
  }
}

/** Cancels the prompt if the question has changed, because somebody else has decided. */
export function withRun(prompt: Prompt, run: RunSnapshot): Prompt {
  if (prompt.kind !== 'typing' && prompt.kind !== 'confirming') return prompt
  const { decision, bound } = prompt.choice
  const same = boundNow(decision, run)
  const offered = run.open && (run.status === undefined || offers(run, decision))
  const stands = run.status === undefined || (same.step === bound.step && same.ask === bound.ask)
  if (offered && stands) return prompt
  return {
    kind: 'idle',
    said: { text: 'The run does not wait for this decision any more.', bad: true },
  }
}

/** Splits the input of a terminal into keys. Pasted text has many keys. Arrows are ignored. */
export function keysIn(chunk: string): readonly Key[] {
  const keys: Key[] = []
  let rest = chunk
  while (rest !== '') {
    // oxlint-disable-next-line no-control-regex -- that is how terminals send arrows
    const sequence = /^\u001b(?:\[[0-9;?]*[ -/]*[@-~]|O.)/.exec(rest)
    if (sequence) {
      rest = rest.slice(sequence[0].length)
      continue
    }
    const [first = ''] = rest
    rest = rest.slice(first.length)
    const known = named[first]
    if (known !== undefined) keys.push(known)
    else if (!/\p{C}/u.test(first)) keys.push(first)
  }
  return keys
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
      ? 'No worker answers for this run, so nobody can decide now.'
      : `${name} is not possible: ${why ?? 'the run does not offer it now'}.`
  return { text, bad: true }
}

/** Starts a decision. `resume` is sent at once. For all others the person can type a comment first. */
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
  switch (decision) {
    case 'rollback':
      return takesBack.length === 0
        ? 'There is nothing to undo. The run ends.'
        : `The run undoes, in this order: ${takesBack.join('; ')}. Then it ends.`
    case 'abort':
      return 'The run ends, and everything stays as it is.'
    case 'approve':
      return 'The run continues.'
    case 'confirm':
    case 'answer':
    case 'retry':
    case 'skip':
    case 'reject':
    case 'pause':
    case 'resume':
      return undefined
  }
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
    return { prompt: { kind: 'idle', said: { text: 'Nothing was decided.', bad: false } } }
  return { prompt }
}

const sent = (choice: PromptChoice, comment: string): PromptUpdate => ({
  prompt: { kind: 'sending', choice },
  effect: { kind: 'decide', choice, comment },
})

/** A run refuses longer comments. */
const longestComment = 1000
