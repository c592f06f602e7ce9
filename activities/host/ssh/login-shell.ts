import { printMark } from './after-mark.ts'
import { shellCommand } from './quote.ts'

/**
 * The kind of the user's login shell. sshd runs every command as `SHELL -c LINE` (sshd(8), LOGIN PROCESS), and shells
 * quote differently: within single quotes, fish reads `\\` as one backslash, and csh allows neither a newline nor
 * `!`.
 */
export type LoginShell = 'posix' | 'other'

const sample = '<\n\\\\>'

/** A command line whose output reveals whether the shell is a POSIX shell. */
export const shellQuestion = `printf %s '${sample}'`

/** Determines the kind of shell from its output for `shellQuestion`. Ignores output from login scripts. */
export const shellByAnswer = (stdout: string): LoginShell => (stdout.includes(sample) ? 'posix' : 'other')

/** Returns the command line that runs `argv` in a login shell. Read its output through `AfterMark`. */
export function loginCommandLine(shell: LoginShell, argv: readonly string[], replacesShell = false): string {
  const line = `${printMark}${replacesShell ? 'exec ' : ''}${shellCommand(argv)}`
  return shell === 'posix' ? line : throughSh(line)
}

/** Joins its arguments, decodes their escapes with `printf %b`, and runs the result. */
const decode = shellCommand(['sh', '-c', 'IFS=; eval "$(printf %b "$*")"', 'quorate-login'])

/**
 * Encodes a command line for `sh` as words that every shell parses the same way. The words are short because BSD csh
 * limits word length.
 */
function throughSh(line: string): string {
  const escaped = line.replace(/[^ -~]|['\\!]/gu, (character) =>
    [...Buffer.from(character)].map((byte) => `\\0${byte.toString(8).padStart(3, '0')}`).join(''),
  )
  const words = escaped.match(/(?:\\0\d{3}|[^\\]){1,500}/g) ?? []
  return `exec ${decode} ${words.map((word) => `'${word}'`).join(' ')}`
}
