import type { RunSnapshot } from '../../client/run.ts'
import { questionView } from '../../views/run/question.ts'
import type { UpdateName } from '../../workflows/contract/ports.ts'
import { offeredKeys, type Prompt, readLine } from './prompt.ts'
import { styledLine, styledLines, type ViewOptions } from './terminal.ts'

/** How long the response to a decision is shown. An error stays until the next key. */
const responseShownMs = 10_000

/** Returns the lines below a run: that it has no answer yet, the answers, and the line that the user is typing. */
export function promptLines(prompt: Prompt, run: RunSnapshot, options: ViewOptions): readonly string[] {
  const { text, said, sending, isAnswered, readyMs } = prompt
  if (sending) return ['', styledLine(`Sending: ${nameOf(sending)} …`, 'dim', options)]
  const isShown = said && (said.bad || options.now - said.atMs < responseShownMs)
  const response = isShown ? styledLines(said.text, said.bad ? 'yellow' : 'green', options) : []
  if (options.now < readyMs) return ['', ...response]
  const offered = offeredKeys(run)
  const answers = offered.map(([letter, name]) => `${letter}${argumentText(name, run)} ${nameOf(name)}`)
  const isAsked = prompt.ask !== undefined && !isAnswered && offered.length > 0
  const line = `> ${tailOf(text, options.columns - 4)}▏`
  const keys = [...answers, 'q detach (run continues)'].join(' · ')
  if (!isAsked && text === '') return ['', ...response, ...styledLines(keys, 'dim', options)]
  const { decision } = readLine(text, run)
  const state = isAsked ? 'NOT ANSWERED YET.' : 'Not sent yet.'
  const next =
    decision === undefined
      ? 'Type an answer, and press Enter.'
      : `Press Enter to ${effectOf(decision, run)}.${argumentText(decision, run) ? '' : ' A comment can follow a space.'}`
  return [
    '',
    ...response,
    ...styledLines(`${state} ${next}`, 'bold', options),
    ...styledLines(keys, 'yellow', options),
    line,
  ]
}

const nameOf = (decision: UpdateName): string => (decision === 'rollback' ? 'roll back' : decision)

/** Returns the text that has to follow a decision's letter. */
function argumentText(decision: UpdateName, { status }: RunSnapshot): string {
  const typed = decision === 'confirm' ? status?.view.waiting?.approval?.typed : undefined
  return decision === 'answer' ? ' VALUE:' : typed === undefined ? '' : ` ${typed}:`
}

/** Spells out the decisions that can cause damage. */
function effectOf(decision: UpdateName, { status }: RunSnapshot): string {
  const { waiting } = status?.view ?? {}
  const choice = waiting && questionView(waiting).choices.find(({ kind }) => kind === decision)
  return choice?.isDangerous ? `${nameOf(decision)} (${choice.effect})` : nameOf(decision)
}

/** Returns the end of long text, which is where the user is typing. */
const tailOf = (text: string, columns: number): string =>
  text.length <= columns ? text : `…${text.slice(text.length - columns + 1)}`
