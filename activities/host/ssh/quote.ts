/**
 * Quotes `argv` as a command line for any POSIX `sh`. Quotes every word, because an unquoted word could be an
 * assignment, a keyword or an alias. Throws for an empty `argv`, a NUL byte or a lone surrogate.
 */
export function shellCommand(argv: readonly string[]): string {
  if (argv.length === 0) throw new TypeError('A command needs at least one word.')
  return argv.map(shellWord).join(' ')
}

function shellWord(word: string): string {
  if (word.includes('\0'))
    throw new TypeError(`A command cannot contain a NUL byte: ${JSON.stringify(word)}.`)
  if (/\p{Surrogate}/u.test(word)) throw new TypeError(`Not valid Unicode: ${JSON.stringify(word)}.`)
  return `'${word.replaceAll("'", `'\\''`)}'`
}

/** Joins words into a shell command line for display, quoting only where necessary. */
export const typed = (words: readonly string[]): string =>
  words.map((word) => (/^[\w@%+:,./-][\w@%+=:,./-]*$/.test(word) ? word : shellWord(word))).join(' ')
