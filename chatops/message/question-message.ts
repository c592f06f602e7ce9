import { identityText } from '../../dsl/policy/person.ts'
import { decisionText } from '../../dsl/policy/decision-names.ts'
import type { DecisionEntry } from '../../workflows/contract/evidence-entry.ts'
import type { DecisionKind, Waiting } from '../../workflows/contract/ports.ts'
import { markdownLines } from './markdown.ts'
import { type Choice, item, type Line, linesOf, type Message, text, title } from './message.ts'
import { textLines } from './run-message.ts'

/** A question of a run, with the answers it accepts. */
export function questionMessage(waiting: Waiting, run: string): Message {
  const { approval, terms = [], note = '', withheld, offers, anew, takesBack } = waiting
  const typed = approval?.typed
  const named = waiting.ask === undefined ? run : `${run} ask=${waiting.ask}`
  return {
    lines: linesOf(
      title(questionTitle(waiting)),
      askedLines(waiting),
      note !== '' && textLines(note),
      terms.map((term) => item(term)),
      offers.includes('retry') && anew !== undefined && item(`retry starts this again: ${anew}`),
      offers.includes('rollback') && takesBack.length > 0 && item(`rollback undoes: ${takesBack.join('; ')}`),
      approval === undefined &&
        Object.entries(withheld).map(([kind, why]) => item(`${kind} is not possible: ${why}`)),
      typed !== undefined &&
        text('To confirm it, say to me: ', { kind: 'code', text: `confirm ${named} type="${typed}"` }),
      waiting.needsAsk &&
        text(`To answer in words, name the question: `, { kind: 'code', text: `${offers[0]} ${named}` }),
      offers.includes('answer') &&
        text('To answer, say to me: ', { kind: 'code', text: `answer ${named} VALUE` }),
    ),
    choices: offers
      // A text that has to be typed cannot be clicked.
      .filter((kind) => kind !== 'answer')
      .filter((kind) => kind !== 'confirm' || typed === undefined)
      .map((kind) =>
        approval?.request && kind === 'confirm' ? { word: kind, label: 'Start it' } : choiceOf(kind),
      ),
  }
}

/** What a question is about. These lines stay when it is answered. */
export const askedLines = ({ approval, failure }: Waiting): readonly Line[] =>
  approval === undefined
    ? textLines(`${failureTexts[failure.kind]}: ${failure.message}`)
    : markdownLines(approval.markdown)

export function questionTitle({ approval, failure }: Waiting): string {
  if (approval === undefined) return `✖ ${failure.summary} waits for a decision`
  const guard = approval.overrides === undefined ? '' : `OVERRIDE OF THE GUARD "${approval.overrides}": `
  return `✋ ${guard}${failure.summary}`
}

/** A question with the decisions that answered it. Without `decisions`, nobody could tell them. */
export function answeredMessage(
  question: string,
  asked: readonly Line[],
  decisions: readonly DecisionEntry[] | undefined,
): Message {
  const answers = decisions?.map(({ decision, value, by, door, comment, signer, emergency }) => {
    const client = door.startsWith('chat:') ? '' : ` through ${door}`
    return `${emergency ? 'EMERGENCY: ' : ''}${decisionText(decidedTexts[decision] ?? decision, value)} by ${identityText({ by, signer })}${client}${comment === '' ? '' : `: ${comment}`}`
  })
  const lines =
    answers === undefined
      ? ['closed; the report has the answer']
      : answers.length === 0
        ? ['closed without an answer']
        : answers
  return { lines: [title(question), ...asked, ...lines.map((line) => text(`→ ${line}`))] }
}

const failureTexts = {
  failed: 'It failed',
  unknown: 'It may or may not have taken effect',
  refused: 'It was refused',
} as const

const decidedTexts: Readonly<Partial<Record<string, string>>> = {
  approve: 'approved',
  reject: 'rejected',
  confirm: 'confirmed',
  answer: 'answered',
  retry: 'retried',
  skip: 'skipped',
  rollback: 'rolled back',
  abort: 'aborted',
}

type Clickable = Exclude<DecisionKind, 'answer'>

const choiceOf = (kind: Clickable): Choice => ({
  word: kind,
  label: labels[kind],
  ...(kind === 'abort' || kind === 'rollback' ? { danger: true } : {}),
})

const labels: Readonly<Record<Clickable, string>> = {
  approve: 'Approve',
  reject: 'Reject',
  confirm: 'It is done',
  retry: 'Retry',
  skip: 'Skip',
  rollback: 'Roll back',
  abort: 'Abort',
}
