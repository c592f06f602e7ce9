import { identityText } from '../../dsl/policy/person.ts'
import { decisionText } from '../../dsl/policy/decision-names.ts'
import { item, type Line, linesOf, type Span, text, title } from '../../views/run/lines.ts'
import { questionView } from '../../views/run/question.ts'
import type { DecisionEntry } from '../../workflows/contract/evidence-entry.ts'
import type { Waiting } from '../../workflows/contract/ports.ts'
import { inChatWords } from './copyable.ts'
import { botCommand, type Choice, type Message } from './message.ts'
import type { DownMember } from '../../dsl/inventory/down-members.ts'
import { downLines } from '../../views/run/headline.ts'

/** Renders a run's question and the answers it accepts. `consoleUrl` is the run's console page. */
export function questionMessage(
  waiting: Waiting,
  run: string,
  consoleUrl?: string,
  down?: readonly DownMember[],
): Message {
  const { lead, how, choices } = questionView(waiting)
  const { approval: { typed } = {}, offers, ask, needsAsk } = waiting
  const named = ask === undefined ? run : `${run} ask=${ask}`
  const link: readonly Span[] =
    consoleUrl === undefined ? [] : ['  ', { kind: 'link', text: 'Console', url: consoleUrl }]
  return {
    whole: `@quorate details ${run}`,
    lines: linesOf(
      downLines(down),
      title(questionTitle(waiting)),
      inChatWords(lead),
      text(`${how} More: `, botCommand('details'), ...link),
      typed !== undefined && text('To confirm, send me: ', botCommand(`confirm ${named} type="${typed}"`)),
      needsAsk && text('To answer by text, specify the question: ', botCommand(`${offers[0]} ${named}`)),
      offers.includes('answer') && text('To answer, send me: ', botCommand(`answer ${named} VALUE`)),
    ),
    // A choice that requires typed text gets no button.
    choices: choices.flatMap(({ kind, label, isDangerous }): readonly Choice[] =>
      kind === 'answer' || (kind === 'confirm' && typed !== undefined)
        ? []
        : [{ word: kind, label, ...(isDangerous && { danger: true }) }],
    ),
  }
}

/** Renders the reply to the `details` command. */
export function detailsMessage(waiting: Waiting, down?: readonly DownMember[]): Message {
  const { lead, evidence, terms, choices } = questionView(waiting)
  const effects = choices.map(({ label, effect }) => item(`${label}: ${effect}`))
  return {
    lines: [
      ...downLines(down),
      title(questionTitle(waiting)),
      ...inChatWords(evidence.length > 0 ? evidence : lead),
      ...effects,
      ...terms,
    ],
  }
}

export const questionTitle = (waiting: Waiting): string =>
  `${waiting.approval ? '✋' : '✖'} ${questionView(waiting).title}`

/** Renders a question with the decisions that answered it. `decisions` is undefined if they could not be retrieved. */
export function answeredMessage(
  question: string,
  asked: readonly Line[],
  decisions:
    | readonly Pick<
        DecisionEntry,
        'decision' | 'value' | 'by' | 'door' | 'comment' | 'signer' | 'emergency'
      >[]
    | undefined,
): Message {
  const answers = decisions?.map(({ decision, value, by, door, comment, signer, emergency }) => {
    const client = door.startsWith('chat:') ? '' : ` via ${door}`
    return `${emergency ? 'EMERGENCY: ' : ''}${decisionText(decidedTexts[decision] ?? decision, value)} by ${identityText({ by, signer })}${client}${comment === '' ? '' : `: ${comment}`}`
  })
  const lines =
    answers === undefined
      ? ['closed; see the report for the answer']
      : answers.length === 0
        ? ['closed without an answer']
        : answers
  return { lines: [title(question), ...inChatWords(asked), ...lines.map((line) => text(`→ ${line}`))] }
}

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
