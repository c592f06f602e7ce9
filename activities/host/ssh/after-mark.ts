import { randomBytes } from 'node:crypto'
import { Tail } from './tail.ts'

const mark = `quorate-${randomBytes(9).toString('hex')}`

export const printMarkToStderr = `printf '\\n%s %s\\n' ${mark} $$ >&2; `

/**
 * The beginning of every command line. It prints a line with the mark and the process group to stdout and stderr. Login
 * scripts print before it, and a trap of theirs would print after the command.
 */
export const printMark = `trap - EXIT; printf '\\n%s %s\\n' ${mark} $$; ${printMarkToStderr}`

/** A terminal ends its lines with CR LF. */
const markLine = new RegExp(`\\n${mark} (\\d{1,10})\\r?\\n`)
const longestLine = mark.length + 16

/** Skips what a login prints to one output before the command begins. */
export class AfterMark {
  readonly #skipped = new Tail(2000)
  #unsure = Buffer.alloc(0)
  #processGroup: string | undefined

  /** Returns the part of a chunk that follows the mark. */
  rest(chunk: Buffer): Buffer {
    if (this.#processGroup !== undefined) return chunk
    const text = Buffer.concat([this.#unsure, chunk])
    const found = markLine.exec(text.toString('latin1'))
    if (found) {
      this.#processGroup = found[1]
      return text.subarray(found.index + found[0].length)
    }
    this.#skipped.push(chunk)
    this.#unsure = text.subarray(-longestLine)
    return Buffer.alloc(0)
  }

  /** Undefined until the mark has come. */
  get processGroup(): string | undefined {
    return this.#processGroup
  }

  /** The end of the output, if it had no mark. It may say why the login ran no command. */
  get unmarked(): string {
    return this.#processGroup === undefined ? this.#skipped.text() : ''
  }
}
