import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { consentTo } from '../../dsl/policy/decision-names.ts'
import { isAnAlert } from '../../dsl/alerts/alert.ts'
import { answerRule } from '../../dsl/program/answer.ts'
import { listed } from '../../dsl/util/near.ts'
import type { Approval, Borrower, DecisionKind, Waiting } from '../../workflows/contract/ports.ts'
import type { Consequence } from '../../dsl/program/consequence.ts'
import { tonesOfLines } from './consequences.ts'
import { item, type Line, linesOf, lineText, rowsOf, text, textLines, toned, withinRows } from './lines.ts'
import { markdownLines } from './markdown.ts'
import { requestLines } from './request.ts'
import { capitalized, countOf, shortened } from '../../dsl/util/text.ts'
import { elapsed } from '../../dsl/util/duration.ts'

/**
 * A question as shown in every medium. For built-in runbooks, `title`, `lead` and `how` fit on a phone screen.
 */
export type QuestionView = ReturnType<typeof questionView>

export interface ChoiceView {
  readonly kind: DecisionKind
  /** The button text. */
  readonly label: string
  readonly effect: string
  /** True if choosing this by mistake can cause damage. */
  readonly isDangerous: boolean
}

/** The rows for a failure's `title`, `lead` and `how`. */
export const mostRows = 12

export function questionView(waiting: Waiting) {
  const { approval, offers, lentTo, terms = [] } = waiting
  const own = offers.filter((kind) => !approval || isAnswerTo(approval, kind))
  const choices = lentTo ? [] : own.map((kind) => choiceOf(waiting, kind))
  const [title, how] = [titleOf(waiting), lentTo ? lentText(lentTo) : howOf(waiting, choices)]
  return {
    title,
    /** For example, `an approval`. */
    waitsFor: waitedFor(approval),
    ...(approval
      ? withRequest(waiting, approvalText(waiting, approval))
      : failureText(waiting, mostRows - rowsOf(title) - rowsOf(how))),
    /** The possible answers and who must give them. */
    how,
    /** The applicable policy rules, and why other answers are not offered. */
    terms: [...terms, ...withheldTexts(waiting)].map((term) => item(term)),
    choices,
  }
}

/**
 * A run also accepts `rollback` and `abort` while it asks, but they do not answer the question. Emergency access needs a
 * personal key and a reason, which no button has.
 */
const isAnswerTo = (approval: Approval, kind: DecisionKind): boolean =>
  kind === 'reject' || (kind === consentTo(approval) && !approval.window)

const lentText = ({ by, runbook, run }: Borrower): string =>
  `${by} is running ${runbook} under this run's lock (${run}). Decide once it has ended.`

/** Returns the lead of a question as plain text, without the request. */
export const leadText = ({ requested: _requested, ...waiting }: Waiting): string =>
  questionView(waiting).lead.map(lineText).join('\n')

/** Formats a question for a notification, to follow the run's name. Pass `waitedMs` for a reminder. */
export function notificationText(waiting: Waiting, waitedMs?: number): string {
  const { title, waitsFor, lead: lines } = questionView(waiting)
  const lead = lines.map(lineText).join('\n')
  // When truncating, keep the end too: a question without a `brief` ends by explaining what approval means.
  const said =
    lead.length > 2500 ? `${shortened(lead, 1900)}\n${lead.slice(-599).replace(/^\S*/, '…')}` : lead
  return `${waitedMs === undefined ? 'is waiting' : `has been waiting ${elapsed(waitedMs)}`} for ${waitsFor}: ${title}\n${said}`
}

function waitedFor(approval: Approval | undefined): string {
  if (approval === undefined) return 'a decision'
  if (approval.request) return 'a confirmation'
  if (approval.window) return approval.window.isPause ? 'the next opening' : 'emergency access'
  return approval.answer ? 'an answer' : approval.manual ? 'manual work' : 'an approval'
}

const memberStopped: RefusalCode = 'member-stopped'
const assertion: RefusalCode = 'assertion'
const hookFailed: RefusalCode = 'hook-failed'

export const failureVerdicts = {
  failed: 'failed',
  unknown: 'may or may not have taken effect',
  refused: 'was refused',
} as const

function titleOf({ approval, failure: { summary, kind, guard, code } }: Waiting): string {
  if (approval?.window?.isPause) return withinRows(`Paused before: ${summary}`, 2)
  if (approval) return withinRows(`${approval.overrides === undefined ? '' : 'OVERRIDE: '}${summary}`, 2)
  if (code === memberStopped || code === assertion) return `${withinRows(summary, 2)}: failed`
  return `${withinRows(summary, 2)} ${failureVerdicts[kind]}${guard === undefined ? '' : ` by the guard "${guard}"`}`
}

interface QuestionText {
  /** The opening lines: the problem, the proposed action, the data loss, and whether it can be undone. */
  readonly lead: readonly Line[]
  /** The full text, if the lead is a shortened version. */
  readonly evidence: readonly Line[]
}

/**
 * Builds the text of an approval request. Without a `brief`, the whole message becomes the lead, because there is no
 * way to tell which part matters.
 */
function approvalText(
  { note }: Waiting,
  { brief, message, markdown, consequences, edit, difference = edit?.difference }: Approval,
): QuestionText {
  // The Markdown of a long question is truncated earlier than its plain message.
  const isPlain = markdown === '' || markdown.endsWith('…')
  const whole = withTones(isPlain ? textLines(message) : markdownLines(markdown), consequences)
  const noted = note === undefined ? [] : [toned('warn', note)]
  if (difference) return editText(whole, difference)
  if (brief !== undefined)
    return { lead: [...withTones(markdownLines(brief), consequences), ...noted], evidence: whole }
  const more = message.length - longestLead
  if (more <= 0) return { lead: [...whole, ...noted], evidence: [] }
  const start = textLines(
    `${message.slice(0, longestLead)}…\n${countOf(more, 'more character')} in the details.`,
  )
  return { lead: [...start, ...noted], evidence: whole }
}

const longestLead = 4000

/** Gives the lines that were built from a loss or a warning their tone. The run adds other lines around them. */
function withTones(lines: readonly Line[], consequences: readonly Consequence[] = []): readonly Line[] {
  // Escaping for Markdown replaces tabs and control characters.
  const keyOf = (line: string) => line.replace(/[\s\p{C}]/gu, '')
  const tones = new Map([...tonesOfLines(consequences)].map(([line, tone]) => [keyOf(line), tone]))
  return lines.map((line) => {
    const tone = tones.get(keyOf(lineText(line)))
    return tone ? { ...line, tone } : line
  })
}

/** Chat cuts long messages, so the lead says what it leaves out. */
function editText(intro: readonly Line[], difference: readonly string[]): QuestionText {
  const block = (lines: readonly string[]): Line => ({ kind: 'block', spans: [lines.join('\n')] })
  let size = 0
  const start = difference.filter((line) => (size += line.length + 1) <= longestLead / 2)
  const more = difference.length - start.length
  if (more === 0) return { lead: [...intro, block(difference)], evidence: [] }
  const rest = `${countOf(more, 'more line')} not shown. Read the whole difference in the console's details, or with \`quorate show\`.`
  return { lead: [...intro, block(start), toned('warn', rest)], evidence: [...intro, block(difference)] }
}

/** Puts the request before a question, and the remaining changes of the run after its details. */
function withRequest({ requested, upcoming = [] }: Waiting, { lead, evidence }: QuestionText): QuestionText {
  const { short = [], whole = [], isCut = false } = requested ? requestLines(requested) : {}
  const plan =
    upcoming.length === 0 ? [] : [text(), text('Next, the run will:'), ...upcoming.map((step) => item(step))]
  const hasDetails = evidence.length + plan.length > 0 || isCut
  return {
    lead: [...short, ...lead],
    evidence: hasDetails ? [...whole, ...(evidence.length > 0 ? evidence : lead), ...plan] : [],
  }
}

function failureText(waiting: Waiting, rows: number): QuestionText {
  const { failure, note, offers, takesBack, rollingBack, leftInPlace } = waiting
  const undo = rollingBack
    ? 'The rollback is incomplete.'
    : offers.includes('rollback')
      ? takesBack.length === 0
        ? 'There is nothing to undo.'
        : `Rollback will undo ${takesBack.length === 1 ? 'one step' : `${takesBack.length} steps`}.`
      : 'The run cannot be rolled back.'
  const short = withinRows(failure.message, Math.max(1, rows - 1 - (note === undefined ? 0 : rowsOf(note))))
  return {
    lead: linesOf(
      toned('bad', short),
      note !== undefined && toned('warn', note),
      text(undo),
      leftInPlace !== undefined && toned('warn', leftInPlace),
    ),
    evidence: linesOf(short !== failure.message && textLines(failure.message)),
  }
}

/** The flags with which `quorate approve` uses emergency access. */
export const emergencyFlags = '--emergency --comment REASON'

function howOf({ approval, deciders }: Waiting, choices: readonly ChoiceView[]): string {
  if (approval?.window?.isPause) return 'No answer is needed.'
  if (approval?.window) return `Someone with emergency access must approve, with ${emergencyFlags}.`
  const answers = choices.map(({ kind }) => (kind === 'rollback' ? 'roll back' : kind))
  const { people = 1, given = [], typed, answer } = approval ?? {}
  const others = (deciders?.approve?.except ?? []).filter((name) => !isAnAlert(name))
  const sentence =
    answers.length < 2 ? answers.join() : `${answers.slice(0, -1).join(', ')} or ${answers.at(-1)}`
  return [
    `${capitalized(sentence)}.`,
    people > 1 && `${given.length} of ${people} approvals so far.`,
    others.length > 0 && `${listed(others, 3)} cannot approve.`,
    typed !== undefined && `To confirm, type "${typed}".`,
    answer && answerRule(answer),
  ]
    .filter(Boolean)
    .join(' ')
}

function choiceOf(
  { approval, anew, takesBack, rollbackSteps, rejectionRollsBack, failure }: Waiting,
  kind: DecisionKind,
): ChoiceView {
  const isMemberDown = !approval && failure.code === memberStopped
  const all: Readonly<Record<DecisionKind, readonly [label: string, effect: string]>> = {
    approve: ['Approve', 'approve and continue'],
    reject: [
      'Reject',
      approval?.manual ? 'the work cannot be done; the step fails' : 'decline; the step fails',
    ],
    confirm: ['Done', 'the work is done'],
    answer: ['Answer', 'enter a value'],
    retry: ['Retry', anew === undefined ? 'retry the step' : `start over: ${anew}`],
    skip: ['Skip', 'continue without this step'],
    rollback: [
      'Roll back',
      takesBack.length === 0
        ? 'stop the run; there is nothing to undo'
        : rollbackSteps
          ? `go back with these steps: ${rollbackSteps.join('; ')}`
          : `undo, in this order: ${takesBack.join('; ')}`,
    ],
    abort: ['Abort', 'stop the run and leave everything as is'],
    ...(isMemberDown && {
      retry: ['Retry', 'check again'],
      skip: ['Skip the check', 'run the remaining changes with a member down; this can cost quorum'],
    }),
    ...(rejectionRollsBack && { reject: ['Reject', 'decline; the run undoes its changes and stops'] }),
    ...(approval?.window && { reject: ['Stop waiting', 'stop waiting; the step fails'] }),
    ...(failure.code === hookFailed && {
      retry: ['Retry', 'resume the hook'],
      skip: ['Skip the hook', 'continue without this hook'],
    }),
    ...(approval?.request && {
      confirm: ['Start', 'start the run under your name'],
      reject: ['Reject', 'decline the request'],
    }),
    ...(approval?.edit && {
      confirm: ['Go on', 'go on with the corrected runbook'],
      reject: ['Reject', 'keep the runbook that the run has, and go back to the failed step'],
    }),
  }
  const [label, effect] = all[kind]
  return {
    kind,
    label,
    effect,
    isDangerous: kind === 'abort' || kind === 'rollback' || (kind === 'skip' && isMemberDown),
  }
}

/** Explains why decisions are withheld, with one sentence per distinct reason. */
function withheldTexts({ approval, withheld, canReload }: Waiting): readonly string[] {
  if (approval) return []
  const kinds = ['retry', 'skip', 'rollback', 'abort'] as const
  return [...new Set(kinds.flatMap((kind) => withheld[kind] ?? []))].map((why) => {
    const alike = kinds.filter((kind) => withheld[kind] === why)
    const names = alike.map((kind) => (kind === 'retry' && canReload ? 'a plain retry' : kind))
    return `${names.join(', ')} ${alike.length === 1 ? 'is' : 'are'} not possible: ${why}`
  })
}
