import type { Problem } from '../yaml/problem.ts'
import { problemAt, type Source } from '../yaml/source.ts'
import { entryOf, stringIn, type YamlNode } from '../yaml/yaml-node.ts'
import { shellSyntaxIn } from './shell-syntax.ts'

/** How the commands that users write are read: which are shell scripts, and what stops them. */

export const stopOnErrorDoc =
  'By default, a script stops at its first failed command, also inside a pipeline. If false, only the last command determines the result'

/** A shell script, and the command line around it. */
export interface ShellScript {
  readonly shell: 'sh' | 'bash'
  /** The shell's options, ending with `-c`. */
  readonly options: readonly string[]
  readonly text: string
  /** `$0`, `$1` and so on. */
  readonly words: readonly string[]
}

/** Returns the script in a string, or in a list such as `[sh, -c, TEXT]`. Other lists run programs. */
export function scriptIn(run: string | readonly string[]): ShellScript | undefined {
  if (typeof run === 'string')
    return { shell: interpreterOf(run) === 'bash' ? 'bash' : 'sh', options: ['-c'], text: run, words: [] }
  const [program = '', ...rest] = run
  const shell = (['sh', 'bash'] as const).find((name) =>
    ['', '/bin/', '/usr/bin/'].some((at) => at + name === program),
  )
  const at = rest.findIndex((word) => !/^-[a-z]+$/.test(word))
  const [options, text] = [rest.slice(0, at), rest[at]]
  if (shell === undefined || text === undefined || !options.at(-1)?.includes('c')) return undefined
  return { shell, options, text, words: rest.slice(at + 1) }
}

/** Returns the position of the shell in a list such as `[sudo, -u, etcd, sh, -c, TEXT]`, or -1. */
export const wrappedShellIn = (run: readonly string[]): number =>
  run.findIndex((_, at) => scriptIn(run.slice(at, at + 8)) !== undefined)

/** Returns the program that a script's `#!` line names. */
const interpreterOf = (text: string): string | undefined =>
  /^#![ \t]*(?:\S*\/)?(?:env[ \t]+(?:-S[ \t]+)?)?([^\s/]+)(?!\S)/.exec(text)?.[1]

/** Returns the interpreter in a script's `#!` line if it is no POSIX shell, and thus would not get the script. */
export function foreignInterpreter(text: string): string | undefined {
  const name = interpreterOf(text)
  return name === undefined || /^(ba|da|a|k|z)?sh$/.test(name) ? undefined : name
}

const withoutComments = (text: string): readonly string[] =>
  text
    .replace(/^[ \t]*#.*$/gm, '')
    .replace(/\\\n|(?<=\|)[ \t]*\n/g, ' ')
    .split('\n')

const hasPipe = (line: string): boolean => /(?<!\|)\|(?!\|)/.test(line)

/** True if a pipeline's reader leaves before its writer has finished, as in `ls | head` and `yes | apt-get`. */
const endsEarly = (line: string): boolean =>
  line
    .replaceAll('||', ';')
    .split('|')
    .some(
      (command, at, all) =>
        (at > 0 &&
          /^\s*(head\b|[ef]?grep\b[^;&)]*\s(-[a-zA-Z]*[qm]|--quiet|--silent|--max-count))/.test(command)) ||
        (at < all.length - 1 && /(^|[;&({])\s*yes(\s+\S+)?\s*$/.test(command.trim())),
    )

/**
 * Determines whether a script needs `pipefail`. With it, a writer that is killed by SIGPIPE fails its pipeline, so
 * `if ps | grep -q etcd` would be false at random. A script with such a pipeline therefore runs without it, unless the
 * script sets the option itself. `unchecked`: it also has other pipelines.
 * Source: POSIX.1-2024, Shell Command Language, 2.9.2 Pipelines, and write(), EPIPE.
 */
export function pipelinesOf(text: string): 'none' | 'checked' | 'unchecked' {
  const lines = withoutComments(text)
  const piped = lines.flatMap((line) => line.split(/;|&&/)).filter(hasPipe)
  if (lines.some((line) => /\bset\s.*\bpipefail\b/.test(line))) return 'checked'
  if (piped.every(endsEarly)) return 'none'
  return piped.some(endsEarly) ? 'unchecked' : 'checked'
}

/** False for a script of one simple command, whose failure needs no explanation. */
export const hasSeveralCommands = (text: string): boolean =>
  /[;|\n]/.test(withoutComments(text).join('\n').trim())

interface ScriptProblems {
  readonly errors: readonly Problem[]
  readonly warnings: readonly Problem[]
}

/** Checks the script or list of arguments under a key of a map. */
export function scriptProblems(source: Source, map: YamlNode | undefined, key: string): ScriptProblems {
  const [entry, text] = [entryOf(map, key), stringIn(map, key)]
  if (entry === undefined || text === undefined)
    return { errors: [], warnings: shellSyntaxIn(source, entry?.value) }
  const interpreter = foreignInterpreter(text)
  if (interpreter !== undefined) {
    const message = `A script runs with sh or bash, not with ${interpreter}.`
    const hint = `Write the command as a list, such as [${interpreter}, -c, "…"].`
    return {
      errors: [problemAt(source, entry.keyRange, { code: 'WRONG_VALUE', message, hint })],
      warnings: [],
    }
  }
  const option = entryOf(map, 'stopOnError')?.value
  const isLenient = option?.kind === 'scalar' && option.value === false
  if (pipelinesOf(text) !== 'unchecked' || isLenient) return { errors: [], warnings: [] }
  const message =
    'This script uses "| head", "| grep -q" or "yes |", so only the last command of each of its pipelines counts.'
  const hint = 'Use "| sed -n 1p" or "| grep … >/dev/null", which read all of their input.'
  return { errors: [], warnings: [problemAt(source, entry.keyRange, { code: 'PIPELINE', message, hint })] }
}
