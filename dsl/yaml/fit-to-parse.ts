import type { Problem } from './problem.ts'
import { problemAt, type Range, type Source } from './source.ts'

/** Limits that are checked before parsing, because a file that exceeds them could crash the parser. */

export const maxYamlBytes = 256 * 1024
export const maxDepth = 64
/** Higher than `maxDepth`, because the check before parsing also counts brackets inside strings and comments. */
const maxDepthBeforeParsing = 256

/** Reports the first limit that a file exceeds, if any. */
export function limitExceeded(source: Source): Problem | undefined {
  return tooBig(source) ?? tooManyBrackets(source) ?? tooIndented(source)
}

export function tooBig(source: Source): Problem | undefined {
  // A UTF-16 code unit takes at most three bytes in UTF-8.
  if (source.text.length * 3 <= maxYamlBytes) return undefined
  const bytes = utf8Length(source.text)
  if (bytes <= maxYamlBytes) return undefined
  const message = `The file is larger than the limit of ${maxYamlBytes} bytes (256 KiB).`
  return problemAt(source, { start: 0, end: 1 }, { code: 'FILE_TOO_BIG', message })
}

function utf8Length(text: string): number {
  let bytes = 0
  for (const character of text) {
    const code = character.codePointAt(0) ?? 0
    bytes += code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4
  }
  return bytes
}

function tooManyBrackets(source: Source): Problem | undefined {
  let open = 0
  for (const { 0: bracket, index } of source.text.matchAll(/[[\]{}]/g)) {
    if (bracket === '[' || bracket === '{') open++
    else if (open > 0) open--
    if (open > maxDepthBeforeParsing) return tooDeep(source, { start: index, end: index + 1 })
  }
  return undefined
}

/** Matches overly deep block nesting. Each level takes at least one column of indentation or one `-`, `?` or `:`. */
const deepIndent = new RegExp(`(?<![^\\n])[ \\t?:-]{${maxDepthBeforeParsing + 1}}`)

function tooIndented(source: Source): Problem | undefined {
  const found = deepIndent.exec(source.text)
  if (found === null) return undefined
  const at = found.index + found[0].length
  return tooDeep(source, { start: at, end: at + 1 })
}

export function tooDeep(source: Source, range: Range): Problem {
  const message = `Lists and maps are nested more than ${maxDepth} levels deep here.`
  return problemAt(source, range, { code: 'NESTED_TOO_DEEP', message })
}
