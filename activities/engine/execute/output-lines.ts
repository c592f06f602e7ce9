import { privateKeyBegin, privateKeyEnd, marker, redactShapes } from '../../../dsl/util/secret-shapes.ts'
import { withoutColours } from '../../common/redact/escapes.ts'
import type { SecretFilter } from '../../common/redact/secrets.ts'

/** A redacted line. `from` and `size` give the bytes that it had in its stream, with its line break. */
export interface OutputLine {
  readonly from: number
  readonly size: number
  readonly text: string
}

/** The rest of a longer line is left out. */
export const longestLine = 16 * 1024

/**
 * Splits a stream into lines and redacts them. Only whole lines are passed on, because a secret can arrive in two
 * chunks. The stream may have gaps. Bytes are held as Latin-1, so that positions in a string are positions in the stream.
 */
export class OutputLines {
  readonly #redactor: SecretFilter
  /** The start of a line whose end has not arrived. */
  #held = ''
  #next = 0
  /** After a gap, the rest of a line is skipped, and then whatever may be the rest of a private key. */
  #skips: 'line' | 'key' | undefined
  #isInKey = false
  #previous = ''

  constructor(redactor: SecretFilter) {
    this.#redactor = redactor
  }

  /** The position after the last byte that was read. */
  get next(): number {
    return this.#next
  }

  /** Returns the lines that these bytes complete. Bytes that were read before are ignored. */
  read(from: number, bytes: Buffer): readonly OutputLine[] {
    if (from + bytes.length <= this.#next) return []
    if (from > this.#next) [this.#held, this.#skips, this.#previous] = ['', 'line', '']
    const text = this.#held + bytes.toString('latin1', Math.max(0, this.#next - from))
    this.#next = from + bytes.length
    const start = this.#next - text.length
    const lines: OutputLine[] = []
    let at = this.#skips ? afterCutKey(text) : 0
    if (at > 0) [this.#skips, this.#isInKey] = ['line', false]
    // A carriage return ends a line, as in a progress bar, unless a line feed may still follow.
    const lineBreak = /\r?\n|\r(?!$)/g
    lineBreak.lastIndex = at
    for (const found of text.matchAll(lineBreak)) {
      const end = found.index + found[0].length
      lines.push(...this.#line(start + at, text.slice(at, found.index), end - at))
      at = end
    }
    this.#held = text.slice(at)
    if (this.#held.length > longestLine + 1) {
      lines.push(...this.end())
      this.#skips = 'line'
    }
    return lines
  }

  /** Returns the last line, if it has no line break. */
  end(): readonly OutputLine[] {
    const held = this.#held
    this.#held = ''
    if (held === '') return []
    return this.#line(this.#next - held.length, held.replace(/\r$/, ''), held.length, true)
  }

  #line(from: number, raw: string, size: number, mayBeCut = false): readonly OutputLine[] {
    if (this.#skips === 'line' || (this.#skips === 'key' && keyBody.test(raw))) {
      this.#skips = 'key'
      return []
    }
    this.#skips = undefined
    const isLong = raw.length > longestLine
    const text = withoutColours(Buffer.from(raw.slice(0, longestLine), 'latin1').toString())
    return [{ from, size: isLong ? longestLine : size, text: this.#redacted(text, isLong || mayBeCut) }]
  }

  #redacted(line: string, isCut: boolean): string {
    const wasInKey = this.#isInKey
    const edge = [...line.matchAll(keyEdges)].at(-1)?.[0]
    if (edge !== undefined) this.#isInKey = edge.startsWith('-----BEGIN')
    const own = wasInKey ? marker('private key') : this.#redactor.text(line, isCut)
    // The name of a secret may end the line before it, as in "password:".
    const both = redactShapes(`${this.#previous}\n${own}`)
    this.#previous = own.slice(-100)
    return both.slice(both.indexOf('\n') + 1)
  }
}

const keyEdges = new RegExp(`${privateKeyBegin}|${privateKeyEnd}`, 'g')

/** PEM wraps at 64 characters (RFC 7468), and OpenSSH at 70. */
const keyBody = /^\s*[A-Za-z0-9+/=]{64,76}\s*$/

/** Returns the position of the END line of a private key whose start is missing, or 0. */
function afterCutKey(text: string): number {
  const [first] = text.matchAll(keyEdges)
  return first?.[0].startsWith('-----END') ? first.index : 0
}
