import { randomBytes } from 'node:crypto'
import { Tail } from './tail.ts'

const mark = `quorate-${randomBytes(9).toString('hex')}`

export const printMarkToStderr = `printf '\\n%s %s\\n' ${mark} $$ >&2; `

/**
 * The prefix of every command line. Prints a marker line with the process group to stdout and stderr, so that earlier
 * output from login scripts can be skipped. Also clears their EXIT trap, which could print output after the command.
 */
export const printMark = `trap - EXIT; printf '\\n%s %s\\n' ${mark} $$; ${printMarkToStderr}`

/** A terminal ends its lines with CR LF. */
const markLine = new RegExp(`\\n${mark} (\\d{1,10})\\r?\\n`)
const longestLine = mark.length + 16

/** Skips whatever the login scripts print to an output stream before the command starts. */
export class AfterMark {
  readonly #skipped = new Tail(2000)
  #unsure = Buffer.alloc(0)
  #processGroup: string | undefined

  /** Returns the part of a chunk that follows the marker. */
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

  /** Undefined until the marker has been seen. */
  get processGroup(): string | undefined {
    return this.#processGroup
  }

  /** The tail of the output if no marker was seen. It may explain why the command did not run. */
  get unmarked(): string {
    return this.#processGroup === undefined ? this.#skipped.text() : ''
  }
}
