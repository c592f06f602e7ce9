import type { EventData } from '../../../audit/record/event.ts'
import type { SecretFilter } from '../../common/redact/secrets.ts'
import { type OutputLine, OutputLines } from './output-lines.ts'

export type Segment = Pick<EventData['output.printed'], 'from' | 'lines' | 'sizes'>

/** What one attempt at a step has stored of a stream, in bytes. */
export interface OutputBudget {
  spent: number
}

const KiB = 1024

/** Everything is kept up to `whole`. Then a sample of the newest lines is kept up to `sampled`, and always the end. */
export const outputLimits = {
  whole: 1024 * KiB,
  sampled: 2048 * KiB,
  sample: 4 * KiB,
  sampleEveryMs: 10_000,
  end: 64 * KiB,
} as const

/** What a line and an event take in the audit log, in addition to their text. */
const [lineCost, eventCost] = [4, 512]
const mostInSegment = 32 * KiB

/** Selects what the audit log keeps of one stream of a command. Memory is bounded, however much is printed. */
export class StreamLog {
  readonly #lines: OutputLines
  readonly #budget: OutputBudget
  #ready: OutputLine[] = []
  /** The newest bytes, once the budget for whole output is spent. They end at `#end`. */
  #newest: Buffer = Buffer.alloc(0)
  #end = 0
  /** The position after the last line that was taken. */
  #taken = 0
  #sampledMs = -Infinity

  constructor(redactor: SecretFilter, budget: OutputBudget) {
    this.#lines = new OutputLines(redactor)
    this.#budget = budget
  }

  /** The position after the last byte that was pushed. */
  get end(): number {
    return this.#end
  }

  push(from: number, bytes: Buffer): void {
    let at = Math.max(0, this.#end - from)
    if (at >= bytes.length) return
    for (; at < bytes.length && this.#budget.spent < outputLimits.whole; at += 8 * KiB)
      this.#keep(this.#lines.read(from + at, bytes.subarray(at, at + 8 * KiB)))
    const before = from + at === this.#end ? [this.#newest] : []
    this.#newest = Buffer.concat([...before, bytes.subarray(at)]).subarray(-outputLimits.end)
    this.#end = from + bytes.length
  }

  /** Returns what is due to be stored while the command runs. */
  take(nowMs: number): readonly Segment[] {
    const { sampled, sample, sampleEveryMs } = outputLimits
    if (this.#newest.length > 0 && this.#budget.spent < sampled && nowMs - this.#sampledMs >= sampleEveryMs) {
      this.#sampledMs = nowMs
      this.#readNewest(sample)
    }
    return this.#segments()
  }

  /** Returns the rest. Unless the stream `hasEnded`, an unfinished line is left to whoever reads on. */
  finish(hasEnded: boolean): readonly Segment[] {
    this.#readNewest(outputLimits.end)
    if (hasEnded) this.#keep(this.#lines.end())
    const segments = this.#segments()
    // An empty segment shows that the end was left out.
    return hasEnded && this.#taken < this.#end
      ? [...segments, { from: this.#end, lines: [], sizes: [] }]
      : segments
  }

  #readNewest(most: number): void {
    const bytes = this.#newest.subarray(-most)
    this.#keep(this.#lines.read(this.#end - bytes.length, bytes))
  }

  #keep(lines: readonly OutputLine[]): void {
    for (const line of lines) {
      this.#ready.push(line)
      this.#budget.spent += Buffer.byteLength(JSON.stringify(line.text)) + lineCost
    }
  }

  /** Groups consecutive lines. */
  #segments(): readonly Segment[] {
    const segments: { from: number; lines: string[]; sizes: number[] }[] = []
    for (const { from, size, text } of this.#ready.splice(0)) {
      let last = segments.at(-1)
      if (last === undefined || from !== this.#taken || from - last.from >= mostInSegment)
        segments.push((last = { from, lines: [], sizes: [] }))
      last.lines.push(text)
      last.sizes.push(size)
      this.#taken = from + size
    }
    this.#budget.spent += segments.length * eventCost
    return segments
  }
}
