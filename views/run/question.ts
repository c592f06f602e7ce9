import { consentTo } from '../../dsl/policy/decision-names.ts'
import { isAnAlert } from '../../dsl/alerts/alert.ts'
import { answerRule } from '../../dsl/program/answer.ts'
import { listed } from '../../dsl/util/near.ts'
import type { Approval, DecisionKind, Waiting } from '../../workflows/contract/ports.ts'
import { item, type Line, linesOf, lineText, rowsOf, text, textLines, toned, withinRows } from './lines.ts'
import { markdownLines } from './markdown.ts'
import { shortened } from '../../dsl/util/text.ts'
import { elapsed } from '../../dsl/util/duration.ts'

/** A question as every medium shows it. Title, lead and `how` of the library's questions fit `mostRows` of a phone. */
export interface QuestionView {
  readonly title: string
  /** `an approval` */
  readonly waitsFor: string
  /** What is wrong, what will be done, what is lost, and whether that can be undone. */
  readonly lead: readonly Line[]
  /** The possible answers, and who has to give them. */
  readonly how: string
  /** The whole text, if the lead is shorter. */
  readonly evidence: readonly Line[]
  /** The rules of the policy, and the reasons against other answers. */
  readonly terms: readonly Line[]
  readonly choices: readonly ChoiceView[]
}

export interface ChoiceView {
  readonly kind: DecisionKind
  /** The text of its button. */
  readonly label: string
  readonly effect: string
  /** It does harm if it is chosen by mistake. */
  readonly isDangerous: boolean
}

export const mostRows = 12

export function questionView(waiting: Waiting): QuestionView {
  const { approval, offers, terms = [] } = waiting
  const choices = offers.map((kind) => choiceOf(waiting, kind))
  const [title, how] = [titleOf(waiting), howOf(waiting, choices)]
  return {
    title,
    waitsFor: waitedFor(approval),
    ...(approval
      ? approvalText(waiting, approval)
      : failureText(waiting, mostRows - rowsOf(title) - rowsOf(how))),
    how,
    terms: [...terms, ...withheldTexts(waiting)].map((term) => item(term)),
    choices,
  }
}

/** The lead of a question as plain text. */
export const leadText = (waiting: Waiting): string => questionView(waiting).lead.map(lineText).join('\n')

/** A question in a notification. It follows the name of the run. A reminder has `waitedMs`. */
export function noticeText(waiting: Waiting, waitedMs?: number): string {
  const [{ title, waitsFor }, lead] = [questionView(waiting), leadText(waiting)]
  // A question without a brief says at its end what an approval means.
  const said =
    lead.length > 2500 ? `${shortened(lead, 1900)}\n${lead.slice(-599).replace(/^\S*/, '…')}` : lead
  return `${waitedMs === undefined ? 'waits' : `has waited ${elapsed(waitedMs)}`} for ${waitsFor}: ${title}\n${said}`
}

function waitedFor(approval: Approval | undefined): string {
  if (approval === undefined) return 'a decision'
  if (approval.request) return 'a confirmation'
  return approval.answer ? 'an answer' : approval.manual ? 'manual work' : 'an approval'
}

const verdicts = {
  failed: 'failed',
  unknown: 'may or may not have taken effect',
  refused: 'was refused',
} as const

function titleOf({ approval, failure: { summary, kind, guard } }: Waiting): string {
  if (approval) return withinRows(`${approval.overrides === undefined ? '' : 'OVERRIDE: '}${summary}`, 2)
  return `${withinRows(summary, 2)} ${verdicts[kind]}${guard === undefined ? '' : ` by the guard "${guard}"`}`
}

type QuestionText = Pick<QuestionView, 'lead' | 'evidence'>

/** Without a `brief`, nothing tells which part of a message matters, so all of it leads. */
function approvalText({ note }: Waiting, { brief, message, markdown }: Approval): QuestionText {
  // The Markdown of a long question is cut earlier than its message.
  const whole = markdown === '' || markdown.endsWith('…') ? textLines(message) : markdownLines(markdown)
  const noted = note === undefined ? [] : [toned('warn', note)]
  return brief === undefined
    ? { lead: [...whole, ...noted], evidence: [] }
    : { lead: [...markdownLines(brief), ...noted], evidence: whole }
}

function failureText({ failure, note, offers, takesBack, rollingBack }: Waiting, rows: number): QuestionText {
  const undo = rollingBack
    ? 'The rollback is not complete.'
    : offers.includes('rollback')
      ? takesBack.length === 0
        ? 'There is nothing to undo.'
        : `A rollback undoes ${takesBack.length === 1 ? 'one step' : `${takesBack.length} steps`}.`
      : 'The run cannot be rolled back.'
  const short = withinRows(failure.message, Math.max(1, rows - 1 - (note === undefined ? 0 : rowsOf(note))))
  return {
    lead: linesOf(toned('bad', short), note !== undefined && toned('warn', note), text(undo)),
    evidence: linesOf(short !== failure.message && textLines(failure.message)),
  }
}

function howOf({ approval, deciders }: Waiting, choices: readonly ChoiceView[]): string {
  const answers = choices.map(({ kind }) => (kind === 'rollback' ? 'roll back' : kind))
  const own = approval ? answers.filter((kind) => kind === consentTo(approval) || kind === 'reject') : answers
  const { people = 1, given = [], typed, answer } = approval ?? {}
  const others = (deciders?.approve?.except ?? []).filter((name) => !isAnAlert(name))
  const sentence = own.length < 2 ? own.join() : `${own.slice(0, -1).join(', ')} or ${own.at(-1)}`
  return [
    `${sentence.charAt(0).toUpperCase()}${sentence.slice(1)}.`,
    people > 1 && `${given.length} of ${people} approvals so far.`,
    others.length > 0 && `${listed(others, 3)} cannot approve.`,
    typed !== undefined && `To confirm it, type "${typed}".`,
    answer && answerRule(answer),
  ]
    .filter(Boolean)
    .join(' ')
}

function choiceOf({ approval, anew, takesBack }: Waiting, kind: DecisionKind): ChoiceView {
  const all: Readonly<Record<DecisionKind, readonly [label: string, effect: string]>> = {
    approve: ['Approve', 'approve and continue'],
    reject: [
      'Reject',
      approval?.manual ? 'the work is not possible, so the step fails' : 'decline, so the step fails',
    ],
    confirm: ['It is done', 'the work is done'],
    answer: ['Answer', 'give the value'],
    retry: ['Retry', anew === undefined ? 'retry the step' : `start again: ${anew}`],
    skip: ['Skip', 'continue without the step'],
    rollback: [
      'Roll back',
      takesBack.length === 0
        ? 'end the run; there is nothing to undo'
        : `undo, in this order: ${takesBack.join('; ')}`,
    ],
    abort: ['Abort', 'end the run and leave everything as it is'],
    ...(approval?.request && {
      confirm: ['Start it', 'start the run under your name'],
      reject: ['Reject', 'end the request'],
    }),
  }
  const [label, effect] = all[kind]
  return { kind, label, effect, isDangerous: kind === 'abort' || kind === 'rollback' }
}

/** One sentence for each reason. */
function withheldTexts({ approval, withheld }: Waiting): readonly string[] {
  const kinds = approval
    ? (['rollback', 'abort'] as const)
    : (['retry', 'skip', 'rollback', 'abort'] as const)
  return [...new Set(kinds.flatMap((kind) => withheld[kind] ?? []))].map((why) => {
    const alike = kinds.filter((kind) => withheld[kind] === why)
    return `${alike.join(', ')} ${alike.length === 1 ? 'is' : 'are'} not possible: ${why}`
  })
}
