import { shownOfRun } from '../../dsl/program/shown-steps.ts'
import { cached } from '../../dsl/util/cached.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { lockLabel } from '../../dsl/program/lock.ts'
import type { LockHolder } from '../contract/lock.ts'
import { codeSpan, escaped, withFlagsAsCode } from '../interpreter/escaped.ts'
import { phaseWords, withheldTexts } from '../decisions/offers.ts'
import { type Person, identityText } from '../../dsl/policy/person.ts'
import { consentTo } from '../../dsl/policy/decision-names.ts'
import { waitedFor } from '../interpreter/question-text.ts'
import { overrideText } from '../interpreter/override.ts'
import { namesText } from '../interpreter/run-end.ts'
import type {
  Approval,
  DecisionKind,
  OverrideUsed,
  RunView,
  StepStatus,
  StepView,
  Waiting,
} from '../contract/ports.ts'
import { isoTime } from '../../dsl/util/text.ts'

export interface ChecklistInput {
  readonly title: string
  readonly view: RunView
  /** The person who started the run, and their reason. */
  readonly by?: string
  readonly signer?: string
  readonly reason?: string | undefined
  readonly reportUrl?: string | undefined
  /** The figures of a recovery, as lines. */
  readonly recovery?: readonly string[] | undefined
  /** The outputs of a run that is done, as Markdown. */
  readonly outputs?: readonly string[] | undefined
  readonly pausedBy?: Person
  readonly queuedBehind?: LockHolder
  /** The end of the run, in sentences. */
  readonly outcome?: string
  /** The availability of the cluster, as lines. */
  readonly availability?: readonly string[]
}

/**
 * The state of a run as Markdown, for the workflow's current details. It begins with what the run waits for and which
 * decisions are possible; the steps follow. Texts from runbooks, inputs and hosts are escaped. The size is limited to
 * about 40 kB.
 */
export function checklist(input: ChecklistInput): string {
  const { title, view, availability = [], outputs = [] } = input
  const head = [`**${escaped(title)}**: ${phaseWords[view.phase]}`, ...origin(input), ...situation(input)]
  const measured = ['Availability:', ...availability].map((text) => escaped(text)).join('\n\n')
  const foot = availability.length === 0 ? '' : `\n${measured}\n`
  const parts = [withFlagsAsCode(head.join('\n\n')), ...outputs, ...(outputs.length > 0 ? ['Steps:'] : [])]
  return `${parts.join('\n\n')}\n\n${steps(view.steps).join('\n')}\n${foot}`
}

function origin({ by, signer, reason, reportUrl }: ChecklistInput): readonly string[] {
  if (!by) return []
  const report = reportUrl === undefined ? '' : ` [Report](${reportUrl})`
  return [
    `Started by ${escaped(identityText({ by, signer }))}${reason ? `: ${escaped(reason, longText)}` : ''}.${report}`,
  ]
}

function situation({
  view,
  pausedBy,
  queuedBehind,
  outcome,
  recovery = [],
}: ChecklistInput): readonly string[] {
  return [
    ...(view.overrides ?? []).slice(-mostOverrides).map(overrideLine),
    ...(queuedBehind ? [behind(queuedBehind)] : []),
    ...(pausedBy === undefined
      ? []
      : [`Paused by ${escaped(identityText(pausedBy))}. To resume it: ${whereToClick} → \`resume\`.`]),
    ...(view.waiting ? waitingLines(view.waiting) : []),
    ...(outcome === undefined
      ? []
      : outcome
          .split('\n')
          .slice(0, 12)
          .map((line) => escaped(line, longText))),
    ...recovery.map((line) => escaped(line, longText)),
  ]
}

const overrideLine = (used: OverrideUsed): string =>
  `⚠ **${escaped(overrideText(used), longText)}**, at “${escaped(used.summary)}”. The guard had refused: ${escaped(used.refusal, longText)}`

function behind(holder: LockHolder): string {
  const { cluster, run, by, sinceMs } = holder
  return `${cluster === undefined ? '' : 'The cluster '}${escaped(lockLabel(holder))} is locked by the run ${escaped(run)} of ${escaped(by)} since ${isoTime(sinceMs)}.`
}

function waitingLines(waiting: Waiting): readonly string[] {
  return waiting.approval ? approvalLines(waiting, waiting.approval) : failureLines(waiting)
}

function approvalLines(waiting: Waiting, approval: Approval): readonly string[] {
  const { failure, sinceMs } = waiting
  const { markdown, manual } = approval
  return [
    `**${escaped(failure.summary)}** (${numberOf(waiting)}) ${manual ? 'has to be done by hand' : `waits for ${waitedFor(waiting)}`} since ${isoTime(sinceMs)}:`,
    markdown,
    ...termsLines(waiting),
    howToAnswer(waiting),
    ...noteLines(waiting),
    ...withheldLines(waiting, ['rollback', 'abort']),
    ...rollbackLines(waiting),
  ]
}

/** The button and menu on the page of the run in the Temporal UI. */
const whereToClick = '*More Actions* → *Send an Update*'

/** `step stop, question 2`. Answers can name both. */
const numberOf = ({ failure, ask }: Waiting): string =>
  `step ${escaped(failure.step)}${ask === undefined ? '' : `, question ${ask}`}`

/** Every way to answer carries the number of the question, so that a late answer never applies to the next one. */
function howToAnswer({ ask, approval, offers, signedOnly }: Waiting): string {
  const { typed, answer, manual } = approval ?? {}
  const fields = [
    ...(ask === undefined ? [] : [`"ask": ${ask}`]),
    ...(typed === undefined ? [] : [`"typed": ${JSON.stringify(typed)}`]),
    ...(answer ? ['"value": "…"'] : []),
    '"by": "…", "comment": "…"',
  ]
  const updates = offers.map((kind) => `\`${kind}\``).join(', ')
  const command = `\`quorate ${approval ? consentTo(approval) : offers[0]}${ask === undefined ? '' : ` --ask ${ask}`}\``
  const when = manual ? 'When it is done, or cannot be done' : 'To answer'
  if (signedOnly)
    return `${when}: use ${command} with your key, or the chat room. The answers are ${updates}.`
  return `${when}: ${whereToClick} → one of ${updates}, with ${codeSpan(`{${fields.join(', ')}}`, longText)}. Or use ${command}.`
}

function failureLines(waiting: Waiting): readonly string[] {
  const { failure, sinceMs, anew } = waiting
  return [
    `**${escaped(failure.summary)}** (${numberOf(waiting)}) ${verdicts[failure.kind]}: ${escaped(failure.message, longText)}`,
    ...noteLines(waiting),
    `Waiting since ${isoTime(sinceMs)}. ${howToAnswer(waiting)}`,
    ...(anew === undefined ? [] : [`A \`retry\` starts “${escaped(anew)}” again from its first step.`]),
    ...termsLines(waiting),
    ...withheldLines(waiting, ['retry', 'skip', 'rollback', 'abort']),
    ...rollbackLines(waiting),
  ]
}

const noteLines = ({ note }: Waiting): readonly string[] =>
  note === undefined ? [] : [escaped(note, longText)]

const termsLines = ({ terms = [] }: Waiting): readonly string[] =>
  terms.length === 0 ? [] : [terms.map((term) => escaped(term, longTerm)).join(' ')]

const rollbackLines = ({ takesBack }: Waiting): readonly string[] =>
  takesBack.length === 0
    ? []
    : [`A rollback would undo, in this order: ${namesText(takesBack.map((name) => escaped(name)))}.`]

const verdicts = {
  failed: 'failed',
  unknown: 'may or may not have taken effect',
  refused: 'was refused, nothing was changed by it',
} as const

function withheldLines({ withheld }: Waiting, kinds: readonly DecisionKind[]): readonly string[] {
  return withheldTexts(kinds, withheld).map(
    ({ kinds: alike, reason }) =>
      `Not offered: ${alike.map((kind) => `\`${kind}\``).join(', ')}, because ${escaped(reason)}.`,
  )
}

const before = 15
const after = 45

/** The steps around the current one, or all steps if there are few. */
function steps(all: readonly StepView[]): readonly string[] {
  const views = shownOfRun(all)
  const here = views.findLastIndex(({ status }) => status !== 'pending')
  const from = Math.max(0, Math.min(here - before, views.length - before - after))
  const shown = views.slice(from, from + before + after)
  const rest = views.length - from - shown.length
  return [
    ...(from > 0 ? [`- … ${from} earlier steps`] : []),
    ...shown.map(line),
    ...(rest > 0 ? [`- … ${rest} further steps`] : []),
  ]
}

/** The Temporal UI cannot show task boxes or nested lists, so both are drawn with characters. */
const marks: Readonly<Record<StepStatus, readonly [mark: string, word: string]>> = {
  pending: ['○', ''],
  running: ['●', 'running'],
  done: ['✔', ''],
  rescued: ['✔', 'rescued'],
  skipped: ['–', 'skipped'],
  notNeeded: ['–', 'not needed'],
  failed: ['✖', 'failed'],
  asking: ['?', 'waits for an answer'],
  waiting: ['✖', 'failed, waits for a decision'],
  undone: ['↩', 'taken back'],
}

/** Between two steps only a few lines change. */
const line = cached(({ summary, status, depth, startedMs, endedMs, untilMs, note }: StepView): string => {
  const [mark, word] = marks[status]
  const took =
    status === 'done' && startedMs !== undefined && endedMs !== undefined ? elapsed(endedMs - startedMs) : ''
  const until = status === 'running' && untilMs !== undefined ? `until ${isoTime(untilMs)}` : ''
  const since = until !== '' && startedMs !== undefined ? `since ${isoTime(startedMs)}` : ''
  const said = [word && `*${word}*`, took, since, until, note ? escaped(note) : ''].filter(
    (part) => part !== '',
  )
  const indent = '\u2003'.repeat(Math.min(depth, deepest))
  return `- ${indent}${mark} ${escaped(summary)}${said.length > 0 ? ` (${said.join(', ')})` : ''}`
})

const deepest = 6
const mostOverrides = 10
const longText = 1500
/** Has room for all values of a question. */
const longTerm = 6000
