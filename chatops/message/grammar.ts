import { decisionNames, type DecisionName } from '../../dsl/policy/decision-names.ts'
import { defined } from '../../dsl/util/json.ts'
import { didYouMean } from '../../dsl/util/near.ts'
import { shortened } from '../../dsl/util/text.ts'
import { joiner } from './message.ts'

/** A platform-independent chat command. */
export type ChatCommand =
  | {
      readonly kind: 'run' | 'plan'
      readonly runbook: string
      readonly inputs: Inputs
      readonly reason?: string
      /** The start time, as typed. */
      readonly at?: string
    }
  /** The cluster can be omitted if the user can view only one. */
  | { readonly kind: 'status'; readonly cluster?: string | undefined }
  | ListCommand
  | { readonly kind: 'show' | 'details' | 'summary' | 'cancel'; readonly run?: string | undefined }
  | {
      readonly kind: 'decide'
      readonly decision: DecisionName
      readonly run?: string | undefined
      readonly comment: string
      /** The text that some questions require with `confirm`. */
      readonly typed?: string | undefined
      /** The value of an `answer`. */
      readonly value?: string
      /** The question number. */
      readonly ask?: number
    }
  /** Confirms or declines the latest plan. */
  | { readonly kind: 'answer'; readonly yes: boolean }
  | { readonly kind: 'runbooks'; readonly all?: true }
  | { readonly kind: 'enrol'; readonly code: string }
  | { readonly kind: 'help'; readonly about?: string | undefined }

export interface ListCommand {
  readonly kind: 'runs' | 'recoveries'
  /** A runbook or a cluster. */
  readonly of?: string
  readonly cluster?: string
  /** Counts from 1, which is the default. */
  readonly page?: number
}

export type Inputs = Readonly<Record<string, string>>

export type Parsed =
  | { readonly ok: true; readonly command: ChatCommand }
  /** The message describes the error and the correct usage. */
  | { readonly ok: false; readonly message: string }

/** One line of help text. */
export interface Usage {
  readonly usage: string
  readonly does: string
}

export const usages: Readonly<Record<string, Usage>> = {
  run: {
    usage: 'run RUNBOOK [on CLUSTER] [NAME=VALUE …] [at TIME] [because WHY]',
    does: 'start a runbook, now or at TIME; if it makes changes, you confirm a plan first',
  },
  plan: {
    usage: 'plan RUNBOOK [on CLUSTER] [NAME=VALUE …]',
    does: 'show what a runbook would do (dry run)',
  },
  runbooks: { usage: 'runbooks [all]', does: 'list the main runbooks, or all' },
  status: { usage: 'status [CLUSTER]', does: 'show the members, leader and problems of a cluster' },
  runs: { usage: 'runs [RUNBOOK] [on CLUSTER] [page N]', does: 'list current and past runs' },
  recoveries: { usage: 'recoveries [CLUSTER] [page N]', does: 'list past recoveries from the audit log' },
  summary: { usage: 'summary [RUN]', does: 'show who recovered what and why, the outage and the loss' },
  show: { usage: 'show [RUN]', does: 'show the status of a run and follow it here' },
  details: { usage: 'details [RUN]', does: "show a run's question, steps or result in full" },
  approve: {
    usage: 'approve [RUN] [ask=N] [COMMENT]',
    does: 'approve a request; in any answer, ask=N selects the question',
  },
  reject: { usage: 'reject [RUN] [WHY]', does: 'reject a request; the step fails with your reason' },
  confirm: { usage: 'confirm [RUN] [type=TEXT] [COMMENT]', does: 'confirm that a manual task is done' },
  answer: {
    usage: 'answer [RUN] VALUE [because WHY]',
    does: 'provide the value that a run asks for; quote it if it contains spaces',
  },
  retry: { usage: 'retry [RUN]', does: 'retry the failed step' },
  skip: { usage: 'skip [RUN]', does: 'continue without the failed step' },
  rollback: { usage: 'rollback [RUN] [WHY]', does: 'undo the completed steps, newest first' },
  abort: { usage: 'abort [RUN] [WHY]', does: 'stop the run here without undoing anything' },
  pause: { usage: 'pause [RUN] [WHY]', does: 'stop before the next step' },
  resume: { usage: 'resume [RUN]', does: 'continue after a pause' },
  cancel: { usage: 'cancel [RUN]', does: 'stop the run before its next step; nothing is undone' },
  enrol: { usage: 'enrol CODE', does: 'enrol this account with a code from `quorate chatops enrol NAME`' },
  help: { usage: 'help [COMMAND or RUNBOOK]', does: 'list commands, or explain a command or runbook' },
}

/**
 * Parses a message sent to the bot. An unknown word or argument is an error; the parser never guesses. Does not throw.
 */
export function parse(text: string): Parsed {
  const command = commandIn(text)
  if (typeof command === 'string') return { ok: false, message: `${command} Nothing was changed.` }
  return { ok: true, command }
}

/** Removes the backticks around a copied command, and the word joiners of a notification's text. */
export const asPasted = (text: string): string =>
  text
    .replaceAll(joiner, '')
    .trim()
    .replace(/^`([^`]*)`$/, '$1')

/** A command, or the reason why the text is invalid. */
type Reading = ChatCommand | string

function commandIn(text: string): Reading {
  // Users also paste commands from the terminal.
  const words = wordsOf(asPasted(text).replace(/^quorate\s+/, ''))
  if (typeof words === 'string') return words
  const [first, ...rest] = words
  if (first === undefined) return { kind: 'help' }
  const typed = first.text.toLowerCase().replace(/(?<=\w)[.,:!?]+$/, '')
  const name = synonyms.get(typed) ?? typed
  switch (name) {
    case 'run':
    case 'plan':
      return parseRequest(name, rest)
    case 'yes':
    case 'no':
      return rest.length > 0
        ? `To answer a plan, say just "${typed}".`
        : { kind: 'answer', yes: name === 'yes' }
    case 'status':
      return parseOne(name, rest, (cluster) => ({ kind: name, cluster }))
    case 'runs':
    case 'recoveries':
      return parseList(name, rest)
    case 'show':
    case 'details':
    case 'summary':
    case 'cancel':
      return parseOne(name, rest, (run) => ({ kind: name, run }))
    case 'runbooks':
      return parseOne(name, rest, (about) =>
        about === undefined
          ? { kind: name }
          : about === 'all'
            ? { kind: name, all: true }
            : { kind: 'help', about },
      )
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

/** Returns whether the text is only "yes", "no" or the name of a decision, such as "approve". */
export function isAnswerWord(text: string): boolean {
  const word = text
    .trim()
    .replace(/[.!]+$/, '')
    .toLowerCase()
  return word === 'yes' || word === 'no' || isDecision(word)
}

const isDecision = (name: string): name is DecisionName => decisionNames.some((known) => known === name)

function unknownCommand(word: string): string {
  const known = Object.keys(usages)
  const hint = didYouMean(word, known) ?? 'Say "help" to list commands or "runbooks" to list runbooks.'
  return `Unknown command "${shortened(word, 60)}". ${hint}`
}

const usageOf = (name: string): string => usages[name]?.usage ?? name

interface Word {
  readonly text: string
  /** A quoted word is always a value, never a keyword or an option. */
  readonly quoted: boolean
}

/** Parses a command with one argument, optionally preceded by "on". */
function parseOne(
  name: string,
  words: readonly Word[],
  commandOf: (argument?: string) => ChatCommand | undefined,
): Reading {
  const [argument, ...more] = words.filter(({ text, quoted }) => quoted || text.toLowerCase() !== 'on')
  const command = more.length > 0 ? undefined : commandOf(argument?.text)
  return command ?? `Usage: ${usageOf(name)}.`
}

function parseList(kind: ListCommand['kind'], words: readonly Word[]): Reading {
  const [isValid, of, cluster, page] =
    /^(?: (?!(?:on|page)(?: |$))(\S+))?(?: on (\S+))?(?: page ([1-9]\d{0,2}))?$/i.exec(
      words.map(({ text }) => ` ${text}`).join(''),
    ) ?? []
  if (isValid === undefined || (kind === 'recoveries' && of && cluster)) return `Usage: ${usageOf(kind)}.`
  const names = kind === 'recoveries' ? { cluster: cluster ?? of } : { of, cluster }
  return { kind, ...defined({ ...names, page: page === undefined ? undefined : Number(page) }) }
}

function parseRequest(kind: 'run' | 'plan', words: readonly Word[]): Reading {
  const [runbook, ...rest] = words
  if (runbook === undefined || runbook.text.includes('='))
    return `Missing runbook name. Usage: ${usageOf(kind)}.`
  const [given, reason] = splitReason(rest)
  const [others, at] = splitTime(given)
  if (at === '') return 'Missing time. Write it like: at 2027-03-01 02:00 Europe/Berlin.'
  const inputs = inputsOf(kind, others)
  if (typeof inputs === 'string') return inputs
  return {
    kind,
    runbook: runbook.text,
    inputs,
    ...(reason === '' ? {} : { reason }),
    ...(at !== undefined && { at }),
  }
}

const clusterWords = ['on', '--cluster', '-c']

/** The time can have several words, and ends at the next argument. */
function splitTime(words: readonly Word[]): readonly [others: readonly Word[], at?: string] {
  const isAmong = (names: readonly string[], word?: Word) =>
    word !== undefined && !word.quoted && names.includes(word.text.toLowerCase())
  const from = words.findIndex(
    (word, at) => isAmong(['at', '--at'], word) && !isAmong(clusterWords, words[at - 1]),
  )
  if (from === -1) return [words]
  const next = words.findIndex(
    (word, at) => at > from && (word.text.includes('=') || isAmong([...clusterWords, '--input', '-i'], word)),
  )
  const to = next === -1 ? words.length : next
  return [words.toSpliced(from, to - from), joined(words.slice(from + 1, to))]
}

function splitReason(words: readonly Word[]): readonly [before: readonly Word[], reason: string] {
  const because = words.findIndex(({ text, quoted }) => !quoted && text.toLowerCase() === 'because')
  return because === -1 ? [words, ''] : [words.slice(0, because), joined(words.slice(because + 1))]
}

/** Extracts `ask=N` from the words of a decision. */
function withAsk(words: readonly Word[], parseRest: (words: readonly Word[]) => Reading): Reading {
  const word = words.find(({ text, quoted }) => !quoted && /^ask=/i.test(text))
  const parsed = parseRest(words.filter((one) => one !== word))
  if (word === undefined || typeof parsed === 'string' || parsed.kind !== 'decide') return parsed
  if (!/^ask=\d{1,6}$/i.test(word.text)) return 'Specify the question by number, as in ask=2.'
  return { ...parsed, ask: Number(word.text.slice('ask='.length)) }
}

/**
 * Parses the arguments of `answer`. A single word is treated as the value, because a value such as `etcd-2` can look
 * like a run ID. Omitting the value selects the default.
 */
function parseAnswer(words: readonly Word[]): Reading {
  const [given, comment] = splitReason(words)
  const [value, run, ...more] = given.toReversed()
  if (more.length > 0 || value?.text === '' || (run !== undefined && (run.quoted || !looksLikeRun(run.text))))
    return `Usage: ${usageOf('answer')}. Quote the value if it contains spaces.`
  return { kind: 'decide', decision: 'answer', run: run?.text, comment, ...(value && { value: value.text }) }
}

/**
 * Parses inputs in chat style (`on demo member=etcd-2`) or CLI style (`--cluster demo --input member=etcd-2`). Returns
 * an error message if they are invalid.
 */
function inputsOf(kind: 'run' | 'plan', words: readonly Word[]): Inputs | string {
  const inputs = new Map<string, string>()
  for (let at = 0; at < words.length; at++) {
    const { text = '', quoted = false } = words[at] ?? {}
    if (!quoted && ['--input', '-i'].includes(text)) continue
    const isCluster = !quoted && clusterWords.includes(text.toLowerCase())
    const pair = isCluster ? ['cluster', words[++at]?.text ?? ''] : pairOf(text)
    if (pair === undefined) return `Unexpected argument "${shortened(text, 60)}". Usage: ${usageOf(kind)}.`
    const [name = '', value = ''] = pair
    if (isCluster && value === '') return `Missing cluster name. Usage: ${usageOf(kind)}.`
    const before = inputs.get(name) ?? value
    if (before !== value)
      return `${name} is specified twice: "${shortened(before, 60)}" and "${shortened(value, 60)}".`
    inputs.set(name, value)
  }
  return Object.fromEntries(inputs)
}

function pairOf(text: string): readonly [name: string, value: string] | undefined {
  const [, name, value] = /^(?:--)?([A-Za-z_][\w-]*)=(.*)$/s.exec(text) ?? []
  return name === undefined || value === undefined ? undefined : [name, value]
}

/** Treats the first word as the run if it looks like a run ID. The remaining words are the comment. */
function parseDecision(decision: DecisionName, words: readonly Word[]): Reading {
  const [first, ...rest] = words
  const named = first !== undefined && !first.quoted && looksLikeRun(first.text)
  const others = named ? rest : words
  const typed = decision === 'confirm' ? others.find(({ text }) => /^type=/i.test(text)) : undefined
  return {
    kind: 'decide',
    decision,
    run: named ? first.text : undefined,
    typed: typed?.text.slice('type='.length),
    comment: joined(others.filter((word) => word !== typed)),
  }
}

/**
 * Matches a run ID, such as `etcd-migrate-node-demo-kfwtz`, or just its suffix. Suffixes contain no vowels, so a word
 * in a comment cannot be mistaken for one.
 */
const looksLikeRun = (text: string): boolean =>
  /^[a-z0-9][\w.]*(-[\w.]+)+$/i.test(text) || /^[bcdfghjkmnpqrstvwxz]{5,8}$/.test(text)

const joined = (words: readonly Word[]): string => words.map(({ text }) => text).join(' ')

const LONGEST = 4000

/**
 * Splits text on whitespace, except inside quotes. Accepts both straight and curly quotes, because chat clients
 * substitute them. Returns an error message if the text is invalid.
 */
function wordsOf(text: string): readonly Word[] | string {
  if (text.length > LONGEST) return `The message is longer than ${LONGEST} characters.`
  const words: Word[] = []
  const pattern = /\s*((?:[^\s"“”„«»]+|["“”„«]([^"“”«»]*)["“”»])+|["“”„«»])/gy
  for (const [, word = ''] of text.trim().matchAll(pattern)) {
    if (/^["“”„«»]$/.test(word)) return 'Unmatched quotation mark.'
    // A name that was copied as code can come with its backticks.
    const bare = word.replace(/^([\w-]+=)?`([^`]+)`$/, '$1$2').replace(/["“”„«»]/g, '')
    words.push({ text: bare, quoted: /^["“”„«]/.test(word) })
  }
  return words
}
