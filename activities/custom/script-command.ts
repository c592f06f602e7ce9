import {
  hasSeveralCommands,
  pipelinesOf,
  type ShellScript,
  scriptIn,
  wrappedShellIn,
} from '../../dsl/compile/script.ts'
import { inShell, shellScript } from '../common/shell-script.ts'
import type { ActionContext } from '../engine/action/action.ts'

export interface UserCommand {
  readonly run: string | readonly string[]
  readonly stopOnError?: boolean | undefined
}

export interface CommandLine {
  readonly argv: readonly string[]
  /** The command without Quorate's wrapper. */
  readonly shown: readonly string[]
  /** Set for a script that may stop before its last command. */
  readonly stopsEarly?: EarlyStop
}

export interface EarlyStop {
  /** The codes of the script's own `exit` commands. `any` stands for one that is computed. */
  readonly ownCodes: readonly (number | 'any')[]
}

const earlyStopOf = ({ text }: ShellScript): EarlyStop => ({
  ownCodes: [...text.replace(/^\s*#.*/gm, '').matchAll(/(?<![\w./$-])exit[ \t]+["']?(\d+|\$)/g)].map(
    ([, code]) => (code === '$' ? 'any' : Number(code)),
  ),
})

/** Returns the command line for a user's script or program. `words` are `$0`, `$1` and so on for a string. */
export function commandLineOf(
  { run, stopOnError }: UserCommand,
  { lenientScripts }: Pick<ActionContext, 'lenientScripts'>,
  words: readonly string[] = [],
): CommandLine {
  const found = scriptIn(run)
  if (typeof run !== 'string' && (lenientScripts || stopOnError === false)) return plain(run)
  if (typeof run !== 'string' && found === undefined) return wrapped(run)
  if (found === undefined || lenientScripts)
    return plain(['sh', ...(stopOnError ? ['-e'] : []), '-c', String(run), ...words])
  const script = typeof run === 'string' ? { ...found, words } : found
  if (stopOnError === false) return plain([script.shell, ...argumentsOf(script)])
  return { ...stopping(script), ...(hasSeveralCommands(script.text) && { stopsEarly: earlyStopOf(script) }) }
}

function stopping(given: ShellScript): CommandLine {
  const script = { ...given, options: given.options.filter((option) => option !== '-e') }
  const pipefail = pipelinesOf(script.text) === 'checked' ? ['-o', 'pipefail'] : []
  const start = [script.shell, '-e', ...pipefail]
  const shown = [...start, ...argumentsOf(script)]
  if (script.shell === 'bash')
    return { shown, argv: [...start, ...argumentsOf({ ...script, text: inheritErrexit + script.text })] }
  if (pipefail.length === 0) return plain(shown)
  const words = script.words.length > 0 ? script.words : ['sh']
  return { shown, argv: inShell('script', withPipefail, ...argumentsOf({ ...script, words })) }
}

/** A shell that another program starts may be in a container or on another host, so only bash is sure to have pipefail. */
function wrapped(run: readonly string[]): CommandLine {
  const at = wrappedShellIn(run)
  const script = at < 0 ? undefined : scriptIn(run.slice(at))
  if (script === undefined || !hasSeveralCommands(script.text)) return plain(run)
  const pipefail = script.shell === 'bash' && pipelinesOf(script.text) === 'checked' ? ['-o', 'pipefail'] : []
  return { ...plain(run.toSpliced(at + 1, 0, '-e', ...pipefail)), stopsEarly: earlyStopOf(script) }
}

const plain = (argv: readonly string[]): CommandLine => ({ argv, shown: argv })

const argumentsOf = ({ options, text, words }: ShellScript): readonly string[] => [...options, text, ...words]

/** Unlike sh, bash clears `-e` inside `$(…)`. The option exists since 4.4. It shares a line, to keep line numbers. */
const inheritErrexit = 'shopt -s inherit_errexit 2>/dev/null || :; '

const withPipefail = shellScript('custom/with-pipefail.sh')

/** Explains the failure of a script that stops at its first failed command, unless it may have chosen to exit. */
export function stopAdvice(code: number, { ownCodes }: EarlyStop): string | undefined {
  if (ownCodes.includes(code) || (ownCodes.includes('any') && code !== killedBySigpipe)) return undefined
  const wayOut =
    code === killedBySigpipe
      ? 'This code means that the reader of a pipeline left early. To allow that, put "set +o pipefail" before it'
      : 'To let one fail, add "|| true" to it. To let all fail, set "stopOnError: false"'
  return `The script stopped at a failed command. ${wayOut}. See "Scripts stop at the first failed command" in CHANGELOG.md.`
}

/** 128 + 13. Source: signal(7). */
export const killedBySigpipe = 141
