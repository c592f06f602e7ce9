import type { RunSnapshot } from '../../client/run.ts'
import { decisionWords, offeredKeys, type Prompt } from './prompt.ts'
import { capitalized, fitted, styled, wrapped } from './terminal.ts'
import type { LineOptions } from './view-options.ts'

/** Returns the lines below a run: the available keys, or the prompt for the decision in progress. */
export function promptLines(prompt: Prompt, run: RunSnapshot, options: LineOptions): readonly string[] {
  const { columns, colour } = options
  const lines = (text: string) => wrapped(text, columns)
  switch (prompt.kind) {
    case 'idle':
      return ['', ...saidLines(prompt, options), ...keyLines(run, options)]
    case 'typing': {
      const { decision, about, types } = prompt.choice
      const wanted = decision === 'answer' ? 'type the value' : types && `type "${types}"`
      const input =
        wanted === undefined
          ? 'optional comment (Enter to send, Esc to go back)'
          : `${wanted} (Enter to send, Esc to go back)`
      const ask = `${capitalized(decisionWords[decision])}${about && ` ${about}`}: ${input}`
      return [
        '',
        ...lines(ask).map((line) => styled(line, 'bold', colour)),
        `> ${tailOf(prompt.text, columns - 4)}▏`,
      ]
    }
    case 'confirming': {
      const { decision, about, consequence = '' } = prompt.choice
      const ask = `${capitalized(decisionWords[decision])}${about && ` ${about}`}? ${consequence}`
      return [
        '',
        ...lines(ask).map((line) => styled(line, 'bold', colour)),
        styled('y yes · n no', 'yellow', colour),
      ]
    }
    case 'sending':
      return [
        '',
        styled(fitted(`Sending: ${decisionWords[prompt.choice.decision]} …`, columns), 'dim', colour),
      ]
  }
}

function saidLines({ said }: Extract<Prompt, { kind: 'idle' }>, { columns, colour }: LineOptions) {
  if (said === undefined) return []
  return wrapped(said.text, columns).map((line) => styled(line, said.bad ? 'yellow' : 'green', colour))
}

function keyLines(run: RunSnapshot, { columns, colour }: LineOptions): readonly string[] {
  const keys = [
    ...offeredKeys(run).map(([letter, name]) => `${letter} ${decisionWords[name]}`),
    'q detach (run continues)',
  ]
  return wrapped(keys.join(' · '), columns).map((line) => styled(line, 'dim', colour))
}

/** Returns the end of long text, which is where the user is typing. */
const tailOf = (text: string, columns: number): string =>
  text.length <= columns ? text : `…${text.slice(text.length - columns + 1)}`
