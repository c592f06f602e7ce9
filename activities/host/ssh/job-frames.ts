import { UnknownOutcomeError } from '../../common/failure.ts'

/** A message from job-waiter.sh: one line, followed for `out` and `err` by the specified number of bytes. */
export type JobFrame =
  /** `apart`: another host on the same machine has a job with this key. */
  | { readonly kind: 'attached'; readonly n: number; readonly apart?: true }
  /** Identifies the job's process, because a later job can have the same directory. */
  | { readonly kind: 'process'; readonly id: string }
  /** `from` is the position in the stream. While the job runs, frames have new bytes. The last has the stream's end. */
  | { readonly kind: 'out' | 'err'; readonly bytes: Buffer; readonly from: number; readonly isLast: boolean }
  | { readonly kind: 'code'; readonly code: number }
  | { readonly kind: 'lost' }
  /** The last `out` is only the end of the job's stdout. */
  | { readonly kind: 'cut' }
  /** The job to attach to does not exist. */
  | { readonly kind: 'none' }
  | { readonly kind: 'end' }

/** Parses a stream into frames as it arrives. Throws `UnknownOutcomeError` for anything that is not a frame. */
export class JobFrames {
  #rest = Buffer.alloc(0)
  readonly #onFrame: (frame: JobFrame) => void

  constructor(onFrame: (frame: JobFrame) => void) {
    this.#onFrame = onFrame
  }

  push(chunk: Buffer): void {
    this.#rest = Buffer.concat([this.#rest, chunk])
    while (this.#next());
  }

  #next(): boolean {
    const end = this.#rest.indexOf('\n')
    if (end < 0 && this.#rest.length > longestLine) throw unexpected([this.#rest.toString('utf8', 0, 200)])
    if (end < 0) return false
    const words = this.#rest.toString('utf8', 0, end).split(' ')
    const bytes = bodyBytes(words)
    const bodyAt = end + 1
    if (this.#rest.length < bodyAt + bytes) return false
    const body = this.#rest.subarray(bodyAt, bodyAt + bytes)
    this.#rest = this.#rest.subarray(bodyAt + bytes)
    // An open shell may add a line break after the last frame.
    if (end > 0) this.#onFrame(parseFrame(words, body))
    return true
  }
}

const longestLine = 1000

function bodyBytes(words: readonly string[]): number {
  const [kind, size = '', from = ''] = words
  if (kind !== 'out' && kind !== 'err') return 0
  if (!/^\d{1,7}$/.test(size) || !/^\d{1,15}$/.test(from)) throw unexpected(words)
  return Number(size)
}

const unexpected = (words: readonly string[]) =>
  new UnknownOutcomeError(
    `The job script printed an unexpected line: ${JSON.stringify(words.join(' ').slice(0, 200))}. ` +
      'The job may still be running; a retry will attach to it. The output may come from a background process started by a login script.',
  )

function parseFrame(words: readonly string[], body: Buffer): JobFrame {
  const [kind, number] = words
  switch (kind) {
    case 'attached':
      return { kind, n: Number(number), ...(words[2] === 'apart' && { apart: true }) }
    case 'out':
    case 'err':
      return { kind, bytes: body, from: Number(words[2]), isLast: words[3] === 'last' }
    case 'process':
      return { kind, id: words.slice(1).join(' ') }
    case 'code':
      return { kind, code: Number(number) }
    case 'cut':
    case 'lost':
    case 'none':
    case 'end':
      return { kind }
    case undefined:
    default:
      throw unexpected(words)
  }
}
