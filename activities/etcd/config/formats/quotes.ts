import { joinPieces, type Piece, piece } from './word.ts'

/** Parses a single-quoted string. `start` is the position of the opening quote. */
export function singleQuoted(text: string, start: number): Piece {
  const close = text.indexOf("'", start + 1)
  const end = close < 0 ? text.length : close
  const characters = Array.from({ length: end - start - 1 }, (_, index) => {
    const at = start + 1 + index
    return piece(text[at] ?? '', at, at + 1)
  })
  return joinPieces(characters, Math.min(end + 1, text.length))
}

/**
 * Parses a double-quoted string. `start` is the position of the opening quote. `substitution` parses a variable or
 * command substitution at a position, or returns `undefined` if there is none. Shells and systemd treat backslashes the
 * same way here.
 */
export function doubleQuoted(
  text: string,
  start: number,
  substitution: (at: number) => Piece | undefined = () => undefined,
): Piece {
  const pieces: Piece[] = []
  let at = start + 1
  while (at < text.length && text[at] !== '"') {
    const [, escaped] = /^\\(["\\$`\n])/.exec(text.slice(at, at + 2)) ?? []
    const next =
      escaped === undefined
        ? (substitution(at) ?? piece(text[at] ?? '', at, at + 1))
        : piece(escaped === '\n' ? '' : escaped, at, at + 2)
    pieces.push(next)
    at = next.end
  }
  return joinPieces(pieces, Math.min(at + 1, text.length))
}

/** Escaping functions for double-quoted, single-quoted and unquoted text. */
export const encodings: Readonly<Record<string, (text: string) => string>> = {
  '"': (text) => text.replace(/["\\$`]/g, String.raw`\$&`),
  "'": (text) => text.replaceAll("'", `'"'"'`),
  '': (text) => text.replace(/[^\w/:.,=@%+-]/g, String.raw`\$&`),
}
