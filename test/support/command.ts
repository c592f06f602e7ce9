import { readCommandLine } from '../../cli/command-line.ts'
import { commands } from '../../cli/commands/all.ts'
import { explainError } from '../../cli/errors.ts'
import type { Keys } from '../../cli/view/terminal.ts'

export interface Printed {
  readonly code: number
  readonly out: string
}

/**
 * Runs a command in this process, as `main` does. `said` receives its output line by line while it runs. `typed` holds
 * the user's keyboard input; without it, the terminal is not interactive.
 */
export async function quorate(
  argv: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  said: string[] = [],
  typed?: readonly string[],
): Promise<Printed> {
  const say = (text: string): void => void said.push(text)
  const terminal = {
    out: say,
    err: say,
    write: say,
    live: false,
    colour: false,
    size: () => ({ columns: 100, rows: 24 }),
    ...(typed && { keys: keyboard(typed, said) }),
  }
  try {
    const { command, positionals, flags } = readCommandLine(argv, commands)
    const code = await command.run({ positionals, flags, terminal, environment })
    return { code, out: said.join('\n') }
  } catch (error) {
    const { text, code } = explainError(error, environment)
    return { code, out: text }
  }
}

/** Types the answers one after another, each once its question is shown, and Ctrl-C when there is none left. */
function keyboard(typed: readonly string[], said: readonly string[]): Keys {
  const left = typed.map((answer) => `${answer}\r`)
  return {
    listen(receive) {
      const { length } = said
      const timer = setInterval(() => said.length > length && receive(left.shift() ?? '\u0003'), 10)
      return () => clearInterval(timer)
    },
  }
}
