import { inside, joinPieces, type Piece, piece, type Word } from './word.ts'

/** The values that systemd substitutes in a unit file. */
export interface UnitFacts {
  /** Specifier values by letter: `H` for `%H`. If omitted, `%` is an ordinary character. */
  readonly specifiers?: ReadonlyMap<string, string>
  /** Variable values by name. If omitted, `$` is an ordinary character. */
  readonly variables?: ReadonlyMap<string, Word>
}

/**
 * Splits a value in a systemd unit into words.
 * Source: systemd.service(5), "Command lines"; systemd.syntax(7); systemd.unit(5), "Specifiers".
 */
export function unitWords(text: string, from: number, to: number, facts: UnitFacts): readonly Word[] {
  const words: Word[] = []
  let at = from
  while (at < to) {
    blank.lastIndex = at
    if (blank.test(text.slice(0, to))) at = blank.lastIndex
    else {
      const word = unitWord(text, at, to, facts)
      words.push(...split(text.slice(word.start, word.end), word, facts))
      at = word.end
    }
  }
  return words
}

/** Matches whitespace, or a line continuation together with any comment lines that follow it. */
const blank = /[ \t\r]|\\\r?\n(?:[ \t]*[#;][^\n]*\n)*/y

/** Expands `$NAME` if it is a whole word. It can produce several words, whereas `${NAME}` always produces one. */
function split(written: string, word: Word, { variables }: UnitFacts): readonly Word[] {
  const [, name] = /^"?\$(\w+)"?$/.exec(written) ?? []
  if (!variables || name === undefined) return [word]
  const value = variables.get(name)
  return value ? inside(value, unitWords(value.text, 0, value.text.length, {})) : [{ ...word, open: true }]
}

function unitWord(text: string, start: number, to: number, facts: UnitFacts): Word {
  const pieces: Piece[] = []
  let at = start
  let quote = ''
  let context = ''
  while (at < to) {
    const character = text[at] ?? ''
    if (quote === '' && (/[ \t\r]/.test(character) || /^\\\r?\n/.test(text.slice(at, at + 3)))) break
    if (quote === '' ? character === '"' || character === "'" : character === quote) {
      quote = quote === '' ? character : ''
      at += 1
      continue
    }
    const next = unitPiece(text, at, to, facts)
    context = quote
    pieces.push(next)
    at = next.end
  }
  const special = (written: string) => {
    const percents = facts.specifiers ? written.replaceAll('%', '%%') : written
    return facts.variables ? percents.replaceAll('$', '$$$$') : percents
  }
  return {
    start,
    ...joinPieces(pieces, Math.max(at, start + 1)),
    quoted: (value) => special(unitQuoted(value)),
    encoded: (value) => special(unitEncoded(value, context)),
  }
}

function unitPiece(text: string, at: number, to: number, { specifiers, variables }: UnitFacts): Piece {
  const character = text[at] ?? ''
  if (!/[\\%$]/.test(character)) return piece(character, at, at + 1)
  const rest = text.slice(at, Math.min(at + 200, to))
  if (rest.startsWith('\\')) {
    const { text: escaped, length } = unitEscape(rest.slice(1))
    return piece(escaped, at, at + 1 + length)
  }
  const [specifier, letter] = /^%([A-Za-z%])/.exec(rest) ?? []
  if (specifiers && specifier !== undefined && letter !== undefined) {
    const known = letter === '%' ? '%' : specifiers.get(letter)
    return piece(known ?? specifier, at, at + 2, known === undefined)
  }
  if (variables && rest.startsWith('$$')) return piece('$', at, at + 2)
  const [variable, name = ''] = /^\$\{(\w+)\}/.exec(rest) ?? []
  if (variables && variable !== undefined) {
    const known = variables.get(name)
    return piece(known?.text ?? variable, at, at + variable.length, known?.open ?? true)
  }
  return piece(character, at, at + 1)
}

const escapes: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  s: ' ',
  '\n': ' ',
}

function unitEscape(text: string): { readonly text: string; readonly length: number } {
  if (text.startsWith('\r\n')) return { text: ' ', length: 2 }
  const [code, hex, short, long, octal] =
    /^(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-7]{3}))/.exec(text) ?? []
  if (code !== undefined) {
    const point =
      octal === undefined ? Number.parseInt(hex ?? short ?? long ?? '0', 16) : Number.parseInt(octal, 8)
    return { text: point <= 0x10ffff ? String.fromCodePoint(point) : '', length: code.length }
  }
  const character = text[0] ?? ''
  return { text: escapes[character] ?? character, length: 1 }
}

/** Double-quotes a value if systemd requires it. */
function unitQuoted(value: string): string {
  return /^[\w/:.,=@+-]+$/.test(value) ? value : `"${unitEncoded(value, '"')}"`
}

/** Escapes text for use inside the given quotes, or unquoted if `quote` is "". */
function unitEncoded(text: string, quote: string): string {
  const escaped = text
    .replaceAll('\\', String.raw`\\`)
    .replace(/\p{Cc}/gu, (control) => `\\u${control.charCodeAt(0).toString(16).padStart(4, '0')}`)
  return quote === ''
    ? escaped.replace(/["']/g, String.raw`\$&`).replaceAll(' ', String.raw`\s`)
    : escaped.replaceAll(quote, `\\${quote}`)
}
