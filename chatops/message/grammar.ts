import { decisionNames, type DecisionName } from '../../dsl/policy/decision-names.ts'
import { didYouMean } from '../../dsl/util/near.ts'
import { shortened } from '../../dsl/util/text.ts'

/** A command, the same on every platform. */
export type ChatCommand =
  | {
      readonly kind: 'run' | 'plan'
      readonly runbook: string
      readonly inputs: Inputs
      readonly reason?: string
    }
  /** The cluster can be left out when the person may look at only one. */
  | { readonly kind: 'status' | 'runs'; readonly cluster?: string | undefined }
  | { readonly kind: 'show' | 'details' | 'cancel'; readonly run?: string | undefined }
  | {
      readonly kind: 'decide'
      readonly decision: DecisionName
      readonly run?: string | undefined
      readonly comment: string
      /** The text that some questions require with `confirm`. */
      readonly typed?: string | undefined
      /** The value of an `answer`. */
      readonly value?: string
      /** The number of the question. */
      readonly ask?: number
    }
  /** Yes or no to the last plan. */
  | { readonly kind: 'answer'; readonly yes: boolean }
  | { readonly kind: 'runbooks' }
  | { readonly kind: 'enrol'; readonly code: string }
  | { readonly kind: 'help'; readonly about?: string | undefined }

export type Inputs = Readonly<Record<string, string>>

export type Parsed =
  | { readonly ok: true; readonly command: ChatCommand }
  /** The message names the error and the correct usage. */
  | { readonly ok: false; readonly message: string }

/** A line of the help. */
export interface Usage {
  readonly usage: string
  readonly does: string
}

export const usages: Readonly<Record<string, Usage>> = {
  run: {
    usage: 'run RUNBOOK [on CLUSTER] [NAME=VALUE …] [because WHY]',
    does: 'start a runbook; if it changes something, you see a plan first and confirm it',
  },
  plan: {
    usage: 'plan RUNBOOK [on CLUSTER] [NAME=VALUE …]',
    does: 'show what a runbook would do, and change nothing',
  },
  runbooks: { usage: 'runbooks', does: 'list the runbooks by situation' },
  status: { usage: 'status [CLUSTER]', does: 'show the members, the leader and the problems of a cluster' },
  runs: { usage: 'runs [CLUSTER]', does: 'list current and past runs' },
  show: { usage: 'show [RUN]', does: 'show the status of a run, and follow it here' },
  details: { usage: 'details [RUN]', does: 'show the evidence and the terms of the question of a run' },
  approve: {
    usage: 'approve [RUN] [ask=N] [COMMENT]',
    does: 'approve what a run asks; ask=N names the question, as in every answer',
  },
  reject: { usage: 'reject [RUN] [WHY]', does: 'reject what a run asks; its step fails with your reason' },
  confirm: { usage: 'confirm [RUN] [type=TEXT] [COMMENT]', does: 'confirm that a manual task is done' },
  answer: {
    usage: 'answer [RUN] VALUE [because WHY]',
    does: 'give the value that a run asks for; put a value with blanks in quotation marks',
  },
  retry: { usage: 'retry [RUN]', does: 'try the failed step again' },
  skip: { usage: 'skip [RUN]', does: 'continue without the failed step' },
  rollback: { usage: 'rollback [RUN] [WHY]', does: 'undo the completed steps, newest first' },
  abort: { usage: 'abort [RUN] [WHY]', does: 'end the run here and leave everything as it is' },
  pause: { usage: 'pause [RUN] [WHY]', does: 'stop before the next step' },
  resume: { usage: 'resume [RUN]', does: 'continue after a pause' },
  cancel: { usage: 'cancel [RUN]', does: 'end the run before its next step; completed steps stay' },
  enrol: { usage: 'enrol CODE', does: 'enrol this account, with a code from `quorate chatops enrol NAME`' },
  help: { usage: 'help [COMMAND or RUNBOOK]', does: 'list the commands, or explain one or a runbook' },
}

/** Parses a text that was said to the bot. An unknown word or argument is an error, never a guess. Does not throw. */
export function parse(text: string): Parsed {
  // People copy commands with their marks, or from the terminal.
  const words = wordsOf(
    text
      .trim()
      .replace(/^`([^`]*)`$/, '$1')
      .replace(/^quorate\s+/, ''),
  )
  if (typeof words === 'string') return invalid(words)
  const [first, ...rest] = words
  if (first === undefined) return { ok: true, command: { kind: 'help' } }
  const typed = first.text.toLowerCase().replace(/(?<=\w)[.,:!?]+$/, '')
  const name = synonyms.get(typed) ?? typed
  switch (name) {
    case 'run':
    case 'plan':
      return parseRequest(name, rest)
    case 'yes':
    case 'no':
      if (rest.length > 0) return invalid(`To answer a plan, say only "${typed}".`)
      return { ok: true, command: { kind: 'answer', yes: name === 'yes' } }
    case 'status':
    case 'runs':
      return parseOne(name, rest, (cluster) => ({ kind: name, cluster }))
    case 'show':
    case 'details':
    case 'cancel':
      return parseOne(name, rest, (run) => ({ kind: name, run }))
    case 'runbooks':
      return parseOne(name, rest, (about) => (about === undefined ? { kind: name } : { kind: 'help', about }))
    case 'help':
      return parseOne(name, rest, (about) => ({ kind: 'help', about }))
    case 'enrol':
      return parseOne(name, rest, (code) => (code === undefined ? undefined : { kind: 'enrol', code }))
    case 'answer':
      return withAsk(rest, parseAnswer)
    default:
      return isDecision(name)
        ? withAsk(rest, (others) => parseDecision(name, others))
        : unknownCommand(first.text)
  }
}

const synonyms: ReadonlyMap<string, string> = new Map([
  ['y', 'yes'],
  ['n', 'no'],
  ['ok', 'yes'],
  ['enroll', 'enrol'],
  ['?', 'help'],
  ['inspect', 'status'],
  ['list', 'runbooks'],
])

/** True for a text that is only a word with which people answer the bot. */
export function isAnswerWord(text: string): boolean {
  const word = text
    .trim()
    .replace(/[.!]+$/, '')
    .toLowerCase()
  return word === 'yes' || word === 'no' || isDecision(word)
}

const isDecision = (name: string): name is DecisionName => decisionNames.some((known) => known === name)

const invalid = (problem: string): Parsed => ({ ok: false, message: `${problem} Nothing was done.` })

function unknownCommand(word: string): Parsed {
  const known = Object.keys(usages)
  const hint = didYouMean(word, known) ?? 'Say "help" for the commands, or "runbooks".'
  return invalid(`Unknown command "${shortened(word, 60)}". ${hint}`)
}

const usageOf = (name: string): string => usages[name]?.usage ?? name

interface Word {
  readonly text: string
  /** A quoted word is always a value, never a keyword or an option. */
  readonly quoted: boolean
}

/** Parses a command with one argument, with or without "on" before it. */
function parseOne(
  name: string,
  words: readonly Word[],
  commandOf: (argument?: string) => ChatCommand | undefined,
): Parsed {
  const [argument, ...more] = words.filter(({ text, quoted }) => quoted || text.toLowerCase() !== 'on')
  const command = more.length > 0 ? undefined : commandOf(argument?.text)
  return command === undefined ? invalid(`Write: ${usageOf(name)}.`) : { ok: true, command }
}

function parseRequest(kind: 'run' | 'plan', words: readonly Word[]): Parsed {
  const [runbook, ...rest] = words
  if (runbook === undefined || runbook.text.includes('='))
    return invalid(`The runbook is missing. Write: ${usageOf(kind)}.`)
  const [given, reason] = splitReason(rest)
  const inputs = inputsOf(kind, given)
  if (typeof inputs === 'string') return invalid(inputs)
  return {
    ok: true,
    command: { kind, runbook: runbook.text, inputs, ...(reason === '' ? {} : { reason }) },
  }
}

function splitReason(words: readonly Word[]): readonly [before: readonly Word[], reason: string] {
  const because = words.findIndex(({ text, quoted }) => !quoted && text.toLowerCase() === 'because')
  return because === -1 ? [words, ''] : [words.slice(0, because), joined(words.slice(because + 1))]
}

/** Takes `ask=N` out of the words of a decision. */
function withAsk(words: readonly Word[], parseRest: (words: readonly Word[]) => Parsed): Parsed {
  const word = words.find(({ text, quoted }) => !quoted && /^ask=/i.test(text))
  const parsed = parseRest(words.filter((one) => one !== word))
  if (word === undefined || !parsed.ok || parsed.command.kind !== 'decide') return parsed
  if (!/^ask=\d{1,6}$/i.test(word.text)) return invalid('Write the number of the question, as in ask=2.')
  return { ok: true, command: { ...parsed.command, ask: Number(word.text.slice('ask='.length)) } }
}

/** A single word is the value, because a value such as `etcd-2` looks like a run. No word means the default. */
function parseAnswer(words: readonly Word[]): Parsed {
  const [given, comment] = splitReason(words)
  const [value, run, ...more] = given.toReversed()
  if (more.length > 0 || value?.text === '' || (run !== undefined && (run.quoted || !looksLikeRun(run.text))))
    return invalid(`Write: ${usageOf('answer')}. Put a value with blanks in quotation marks.`)
  return {
    ok: true,
    command: {
      kind: 'decide',
      decision: 'answer',
      run: run?.text,
      comment,
      ...(value && { value: value.text }),
    },
  }
}

/**
 * Parses inputs as people write them, `on demo member=etcd-2`, or as they copy them from the command line,
 * `--cluster demo --input member=etcd-2`. Returns a sentence when they are invalid.
 */
function inputsOf(kind: 'run' | 'plan', words: readonly Word[]): Inputs | string {
  const inputs = new Map<string, string>()
  for (let at = 0; at < words.length; at++) {
    const { text = '', quoted = false } = words[at] ?? {}
    if (!quoted && ['--input', '-i'].includes(text)) continue
    const isCluster = !quoted && ['on', '--cluster', '-c'].includes(text.toLowerCase())
    const pair = isCluster ? ['cluster', words[++at]?.text ?? ''] : pairOf(text)
    if (pair === undefined) return `Unexpected argument "${shortened(text, 60)}". Write: ${usageOf(kind)}.`
    const [name = '', value = ''] = pair
    if (isCluster && value === '') return `The cluster is missing. Write: ${usageOf(kind)}.`
    const before = inputs.get(name) ?? value
    if (before !== value)
      return `${name} is given twice: "${shortened(before, 60)}" and "${shortened(value, 60)}".`
    inputs.set(name, value)
  }
  return Object.fromEntries(inputs)
}

function pairOf(text: string): readonly [name: string, value: string] | undefined {
  const [, name, value] = /^(?:--)?([A-Za-z_][\w-]*)=(.*)$/s.exec(text) ?? []
  return name === undefined || value === undefined ? undefined : [name, value]
}

/** The first word names the run if it looks like a run. All other words are the comment. */
function parseDecision(decision: DecisionName, words: readonly Word[]): Parsed {
  const [first, ...rest] = words
  const named = first !== undefined && !first.quoted && looksLikeRun(first.text)
  const others = named ? rest : words
  const typed = decision === 'confirm' ? others.find(({ text }) => /^type=/i.test(text)) : undefined
  return {
    ok: true,
    command: {
      kind: 'decide',
      decision,
      run: named ? first.text : undefined,
      typed: typed?.text.slice('type='.length),
      comment: joined(others.filter((word) => word !== typed)),
    },
  }
}

/**
 * An id, `etcd-migrate-node-demo-kfwtz`, or the letters at its end. Those contain no vowels, so that no word of a
 * comment looks like them.
 */
const looksLikeRun = (text: string): boolean =>
  /^[a-z0-9][\w.]*(-[\w.]+)+$/i.test(text) || /^[bcdfghjkmnpqrstvwxz]{5,8}$/.test(text)

const joined = (words: readonly Word[]): string => words.map(({ text }) => text).join(' ')

const LONGEST = 4000

/**
 * Splits a text at blanks, except inside quotation marks. Chat clients replace straight quotation marks by curly ones,
 * so both work. Returns a sentence when the text is invalid.
 */
function wordsOf(text: string): readonly Word[] | string {
  if (text.length > LONGEST) return `The text is longer than ${LONGEST} characters.`
  const words: Word[] = []
  const pattern = /\s*((?:[^\s"“”„«»]+|["“”„«]([^"“”«»]*)["“”»])+|["“”„«»])/gy
  const plain = text.trim()
  for (let match = pattern.exec(plain); match !== null; match = pattern.exec(plain)) {
    const [, word = ''] = match
    if (/^["“”„«»]$/.test(word)) return 'A quotation mark is not closed.'
    words.push({ text: word.replace(/["“”„«»]/g, ''), quoted: /^["“”„«]/.test(word) })
  }
  return words
}
