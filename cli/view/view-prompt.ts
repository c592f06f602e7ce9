import type { RunSnapshot } from '../../client/run.ts'
import { decisionWords, offeredKeys, type Prompt } from './prompt.ts'
import { type LineOptions, styled, styledLine, styledLines } from './terminal.ts'
import { capitalized } from '../../dsl/util/text.ts'

/** Returns the lines below a run: the available keys, or the prompt for the decision in progress. */
export function promptLines(prompt: Prompt, run: RunSnapshot, options: LineOptions): readonly string[] {
  if (prompt.kind === 'idle') {
    const { said } = prompt
    const keys = offeredKeys(run).map(([letter, name]) => `${letter} ${decisionWords[name]}`)
    return [
      '',
      ...(said ? styledLines(said.text, said.bad ? 'yellow' : 'green', options) : []),
      ...styledLines([...keys, 'q detach (run continues)'].join(' · '), 'dim', options),
    ]
  }
  const { decision, about, types, consequence = '' } = prompt.choice
  if (prompt.kind === 'sending')
    return ['', styledLine(`Sending: ${decisionWords[decision]} …`, 'dim', options)]
  const subject = `${capitalized(decisionWords[decision])}${about && ` ${about}`}`
  if (prompt.kind === 'confirming')
    return [
      '',
      ...styledLines(`${subject}? ${consequence}`, 'bold', options),
      styled('y yes · n no', 'yellow', options.colour),
    ]
  const wanted = decision === 'answer' ? 'type the value' : types && `type "${types}"`
  const ask = `${subject}: ${wanted ?? 'optional comment'} (Enter to send, Esc to go back)`
  return ['', ...styledLines(ask, 'bold', options), `> ${tailOf(prompt.text, options.columns - 4)}▏`]
}

/** Returns the end of long text, which is where the user is typing. */
const tailOf = (text: string, columns: number): string =>
  text.length <= columns ? text : `…${text.slice(text.length - columns + 1)}`
