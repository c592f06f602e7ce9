import { namesProxy } from '../dsl/util/proxy.ts'
import { exitCodes } from './command.ts'
import { commandHelp } from './commands/help.ts'
import { commands } from './commands/all.ts'
import { normalizeArguments, readCommandLine } from './command-line.ts'
import { explainError } from './errors.ts'
import { processTerminal } from './view/terminal.ts'
import { applySettings } from './settings.ts'

/** Runs the `quorate` command and returns its exit code. `argv` excludes the program name. Never throws. */
export async function main(argv: readonly string[]): Promise<number> {
  const { env: environment } = process
  const terminal = processTerminal(environment)
  // A reader such as `head` may close the pipe early. That is not an error.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code === 'EPIPE') process.exit(exitCodes.done)
  })
  try {
    const { command, positionals, flags, help } = readCommandLine(
      normalizeArguments(argv, commands),
      commands,
    )
    if (help) {
      terminal.out(commandHelp(command))
      return exitCodes.done
    }
    applySettings(environment, command.name, flags)
    if (namesProxy(environment))
      (await import('../activities/common/http/dispatcher.ts')).useProxies(environment)
    return await command.run({ positionals, flags, terminal, environment })
  } catch (error) {
    const { text, code } = explainError(error, environment)
    terminal.err(text)
    if (argv.includes('--json')) terminal.out(JSON.stringify({ error: text, code }))
    return code
  }
}
