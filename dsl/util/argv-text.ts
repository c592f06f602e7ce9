import { countOf } from './text.ts'

/** Formats a command for display, with shell quoting. Scripts are abbreviated to their name and line count. */
export function argvText(argv: readonly string[]): string {
  const [shell, flag, script = '', name = '', ...words] = argv
  // The argument after a script is its name (`$0`).
  if (shell === 'sh' && flag === '-c' && isScript(script) && /^[a-z][\w.-]{2,}$/.test(name))
    return [`${name} (script, ${lineCount(script)})`, ...words.map(wordText)].join(' ')
  return argv.map(wordText).join(' ')
}

export const isScript = (word: string): boolean => word.trim().includes('\n') || word.length > 200

const lineCount = (script: string): string => countOf(script.trim().split('\n').length, 'line')

const wordText = (word: string): string =>
  isScript(word) ? `'(script, ${lineCount(word)})'` : quotedWord(word)

export function quotedWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}
