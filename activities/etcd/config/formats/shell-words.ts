import { lineEnd } from '../../../../dsl/yaml/source.ts'
import { doubleQuoted, encodings, singleQuoted } from './quotes.ts'
import { assigned, inside, joinPieces, type Piece, piece, type Word } from './word.ts'

type Variables = ReadonlyMap<string, Word>

/**
 * Splits a shell script into commands, and each command into words. Redirections are omitted. Variables are expanded if
 * the script sets them or they are in `given`.
 * Source: POSIX, "Shell Command Language", 2.2 (quoting), 2.6 (expansions) and 2.7 (redirection).
 */
export function shellCommands(script: string, given: Variables = new Map()): readonly (readonly Word[])[] {
  // The variables in `given` are set outside this script, so their values have no source positions.
  const variables = new Map<string, Word>([...given].map(([name, value]) => [name, { ...value, places: [] }]))
  const commands: Word[][] = [[]]
  const heredocs: string[] = []
  let at = 0
  let afterRedirection = false
  const end = () => {
    const command = commands.at(-1) ?? []
    for (const [name, value] of assigned(assignments(command).words)) variables.set(name, value)
    if (command.length !== 0) commands.push([])
    afterRedirection = false
  }
  while (at < script.length) {
    const rest = script.slice(at, at + 3)
    if (rest.startsWith('\\\n')) at += 2
    else if (/^[ \t]/.test(rest)) at += 1
    else if (rest.startsWith('#')) at = lineEnd(script, at)
    else if (rest.startsWith('\n')) {
      end()
      at = afterHeredocs(script, at + 1, heredocs.splice(0))
    } else if (/^<<-?/.test(rest) && !rest.startsWith('<<<')) {
      const [head = '', delimiter = ''] =
        /^<<-?[ \t]*(\\?[\w.]+|'[^'\n]*'|"[^"\n]*")/.exec(script.slice(at, at + 200)) ?? []
      if (head !== '') heredocs.push(delimiter.replace(/^\\|['"]/g, ''))
      at += head.length || 2
    } else if (/^[<>]/.test(rest)) {
      at += /^(?:>>|>&|<&|<<<|>\||<>|>|<)/.exec(rest)?.[0].length ?? 1
      afterRedirection = true
    } else if (/^[;&|()]/.test(rest)) {
      end()
      at += 1
    } else {
      const word = shellWord(script, at, variables)
      const descriptor = /^\d+$/.test(word.text) && /^[<>]/.test(script.slice(word.end, word.end + 1))
      if (!afterRedirection && !descriptor) commands.at(-1)?.push(...split(script, word, variables))
      afterRedirection = false
      at = word.end
    }
  }
  end()
  return commands.filter((command) => command.length > 0)
}

/**
 * Returns the `NAME=VALUE` words at the start of a command, or after `export`. `alone` is true if the command has no
 * other words.
 */
export function assignments(command: readonly Word[]) {
  const leading = /^(export|readonly)$/.test(command[0]?.text ?? '') ? 1 : 0
  const others = command.findIndex(({ text }, index) => index >= leading && !/^[A-Za-z_]\w*=/.test(text))
  const words = command.slice(leading, others < 0 ? undefined : others)
  return { words, alone: others < 0 }
}

function afterHeredocs(script: string, from: number, delimiters: readonly string[]): number {
  let at = from
  for (const delimiter of delimiters) {
    while (at < script.length) {
      const end = lineEnd(script, at)
      const line = script.slice(at, end).replace(/^\t+/, '')
      at = Math.min(end + 1, script.length)
      if (line === delimiter) break
    }
  }
  return at
}

/** Expands an unquoted variable, which can produce several words. */
function split(script: string, word: Word, variables: Variables): readonly Word[] {
  const [, name = ''] = /^\$\{?(\w+)\}?$/.exec(script.slice(word.start, word.end)) ?? []
  const known = variables.get(name)
  if (!known) return [word]
  const value = known.places.length > 0 ? known : { ...word, encoded: unchanged }
  const words = [...value.text.matchAll(/\S+/g)].map(({ 0: text, index: start }) => {
    const end = start + text.length
    const places = Array.from(text, (_, at) => ({ start: start + at, end: start + at + 1 }))
    return { start, end, text, places, open: value.open, quoted: unchanged, encoded: unchanged }
  })
  return inside(value, words)
}

const unchanged = (text: string) => text

function shellWord(script: string, start: number, variables: Variables): Word {
  const pieces: Piece[] = []
  let at = start
  let quote = ''
  while (at < script.length && !/[ \t\n;&|()<>]/.test(script[at] ?? '')) {
    quote = /["']/.exec(script[at] ?? '')?.[0] ?? ''
    const next = shellPiece(script, at, variables)
    pieces.push(next)
    at = next.end
  }
  // Always advance past the start so that the caller's loop terminates.
  const { text, places, open, end } = joinPieces(pieces, Math.max(at, start + 1))
  return { start, end, text, places, open, quoted: shellQuoted, encoded: encodings[quote] ?? unchanged }
}

function shellPiece(script: string, at: number, variables: Variables): Piece {
  const character = script[at] ?? ''
  if (character === '\\') {
    const next = script[at + 1] ?? ''
    return piece(next === '\n' ? '' : next, at, at + 2)
  }
  if (character === "'") return singleQuoted(script, at)
  if (character === '"') return doubleQuoted(script, at, (inner) => substitution(script, inner, variables))
  return substitution(script, at, variables) ?? piece(character, at, at + 1)
}

/** Parses `$NAME`, `${…}`, `$(…)` or a command in backticks. Returns `undefined` if none of them starts here. */
function substitution(script: string, at: number, variables: Variables): Piece | undefined {
  if (script[at] !== '$' && script[at] !== '`') return undefined
  const [plain, name] = /^\$(?:([A-Za-z_]\w*)|[\d@*#?$!-])/.exec(script.slice(at, at + 200)) ?? []
  const opens = script[at] === '`' || /^\$[({]/.test(script.slice(at, at + 2))
  if (plain === undefined && !opens) return undefined
  const end = plain === undefined ? substitutionEnd(script, at) : at + plain.length
  const written = script.slice(at, end)
  const known = variables.get(name ?? /^\$\{(\w+)\}$/.exec(written)?.[1] ?? '')
  return known ? piece(known.text, at, end, known.open) : piece(written, at, end, true)
}

/** Returns the end of `$(…)`, `${…}` or a command in backticks. Skips quoted text inside. */
function substitutionEnd(script: string, start: number): number {
  if (script[start] === '`') {
    const close = script.indexOf('`', start + 1)
    return close < 0 ? script.length : close + 1
  }
  const [open, close] = script[start + 1] === '(' ? ['(', ')'] : ['{', '}']
  let depth = 0
  let at = start + 1
  while (at < script.length) {
    const character = script[at]
    if (character === "'" || character === '"' || character === '\\') {
      at = shellPiece(script, at, new Map()).end
      continue
    }
    if (character === open) depth += 1
    if (character === close) depth -= 1
    at += 1
    if (depth === 0) return at
  }
  return script.length
}

/** Single-quotes a value if the shell requires it. */
function shellQuoted(value: string): string {
  return /^[\w/:.,=@%+-]+$/.test(value) ? value : `'${value.replaceAll("'", String.raw`'\''`)}'`
}
