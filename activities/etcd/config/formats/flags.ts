import { isBoolean } from './flag-kinds.ts'

export const isFlag = (text: string): boolean => /^--?[a-z][a-z0-9]/.test(text)

/**
 * Parses the flags of a command line: `--flag=value`, `--flag value` and `--flag`. `own` is the word that holds the
 * value in the `--flag value` form.
 */
export function flagsIn<Word extends { readonly text: string }>(words: readonly Word[]) {
  let own: Word | undefined
  return words.flatMap((word, index) => {
    const [, dashes = '', flag, value] = /^(--?)([a-z][a-z0-9-]*)(?:=(.*))?$/s.exec(word.text) ?? []
    if (flag === undefined || word === own) return []
    const next = words[index + 1]
    own = value === undefined && next && !isFlag(next.text) && !isBoolean(flag) ? next : undefined
    return [{ flag, dashes, value: own?.text ?? value ?? 'true', word, own }]
  })
}
