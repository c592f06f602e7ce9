import { startOfLine, newlineOf, nextLine } from './lines.ts'
import { doubleQuoted, encodings, singleQuoted } from './quotes.ts'
import { shellAssignments } from './script-settings.ts'
import { flagOf, type SettingsText, variableOf } from './settings-text.ts'
import { shellCommands } from './shell-words.ts'
import { unitWords } from './unit-words.ts'
import { type Assignment, variableSlots } from './variable-slots.ts'
import { joinPieces, type Piece, piece, type Word } from './word.ts'

/** Parses a file of `ETCD_NAME=value` lines the way systemd parses a unit's `EnvironmentFile=`. */
export function environmentSettings(text: string): SettingsText {
  const words = (value: string) => unitWords(value, 0, value.length, {})
  return withLines(text, variableSlots(text, fileAssignments(text), words), '')
}

/** Parses a file of `ETCD_NAME=value` lines the way a shell does when it sources the file. */
export function sourcedSettings(text: string): SettingsText {
  const assignments = shellAssignments(text, shellCommands(text)).map((assignment) => ({
    ...assignment,
    word: { ...assignment.word, quoted },
  }))
  const slots = variableSlots(text, assignments, (value) => shellCommands(value).flat())
  const own = assignments.filter(({ word }) => flagOf(word.text.replace(/=[\s\S]*/, '')) !== undefined)
  const exported = ({ word }: Assignment) => /export\s+$/.test(text.slice(0, word.start))
  return withLines(text, slots, own.length > 0 && own.every(exported) ? 'export ' : '')
}

/** Creates a `SettingsText` that appends each new setting as a line with the given prefix. */
function withLines(text: string, slots: SettingsText['slots'], prefix: string): SettingsText {
  const end = newlineOf(text)
  return {
    slots,
    add: (missing) => {
      const lines = missing.map(([flag, value]) => `${prefix}${variableOf(flag)}=${quoted(value)}${end}`)
      const start = text.length
      return [{ start, end: start, text: `${/(^|\n)$/.test(text) ? '' : end}${lines.join('')}` }]
    },
  }
}

/**
 * Finds the assignments in an environment file. Quotes are special only at the start of a value or directly after
 * another quoted string. A `#` after a value is part of the value.
 * Source: systemd, `parse_env_file_internal` in src/basic/env-file.c; systemd.exec(5), "EnvironmentFile=".
 */
function fileAssignments(text: string): readonly Assignment[] {
  const found: Assignment[] = []
  let at = 0
  while (at < text.length) {
    const [blank, comment] = /^\s*([#;][^\r\n]*)?/.exec(text.slice(at)) ?? ['']
    at += blank.length
    if (comment !== undefined) continue
    const [line = '', head, name] = /^(([^=\r\n]*?)[ \t]*=)|^[^\r\n]+/.exec(text.slice(at)) ?? []
    if (head === undefined || name === undefined) {
      at += line.length
      continue
    }
    const value = fileValue(text, at + head.length)
    const word: Word = {
      start: at,
      quoted,
      encoded: value.encoded,
      ...joinPieces([piece(`${name}=`, at, at + head.length), value], value.end),
    }
    // systemd ignores a line with an invalid name, such as `export NAME`.
    if (/^[A-Za-z_]\w*$/.test(name))
      found.push({ word, whole: { start: startOfLine(text, at), end: nextLine(text, value.end) } })
    at = value.end
  }
  return found
}

interface Value extends Piece {
  readonly encoded: (text: string) => string
}

function fileValue(text: string, from: number): Value {
  const pieces: Piece[] = []
  let at = from
  let end = from
  let encoded: Value['encoded'] = (more) => more.replace(/[\\\n]/g, String.raw`\$&`)
  let plain = false
  while (at < text.length && !/[\r\n]/.test(text[at] ?? '')) {
    const character = text[at] ?? ''
    if (!plain && (character === '"' || character === "'")) {
      const inner = character === '"' ? doubleQuoted(text, at) : singleQuoted(text, at)
      encoded = encodings[character] ?? encoded
      pieces.push(inner)
      end = at = inner.end
    } else if (/[ \t]/.test(character)) {
      if (plain) pieces.push(piece(character, at, at + 1))
      at += 1
    } else {
      const escaped = character === '\\'
      const next = escaped ? (text[at + 1] ?? '') : character
      pieces.push(piece(/[\r\n]/.test(next) ? '' : next, at, at + (escaped ? 2 : 1)))
      plain = true
      end = at += escaped ? 2 : 1
    }
  }
  const kept = pieces.filter((each) => each.end <= end)
  return { ...joinPieces(kept, Math.min(end, text.length)), encoded }
}

/** Quotes a value if necessary. Uses double quotes, which shells and systemd interpret the same way. */
function quoted(value: string): string {
  return /^[\w/:.,=@%+-]*$/.test(value) ? value : `"${value.replace(/["\\$`]/g, String.raw`\$&`)}"`
}
