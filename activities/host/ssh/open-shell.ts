import { randomBytes } from 'node:crypto'
import type { OnChunk } from '../../common/output-piece.ts'
import type { SshChannel } from './login.ts'
import { AfterMark } from './after-mark.ts'
import { tailBytes } from './cut-output.ts'
import { shellCommand } from './quote.ts'
import type { Exited } from './remote-host.ts'
import { Tail } from './tail.ts'

interface Following {
  readonly onChunk?: OnChunk
  /** Allows any amount of output, of which the result has the end. */
  readonly keepsEnd?: boolean
}

/** A shell on a host that reads commands from its stdin and runs them one after another. */
export class OpenShell {
  readonly #channel: SshChannel
  readonly #marks = { stdout: new AfterMark(), stderr: new AfterMark() }
  #running: Running | undefined
  #closed = false

  /** `channel` must be running a command built by `commandLine`. */
  constructor(channel: SshChannel) {
    this.#channel = channel
    channel.on('error', () => {})
    channel.on('data', (chunk: Buffer) => this.#take('stdout', chunk))
    channel.stderr.on('data', (chunk: Buffer) => this.#take('stderr', chunk))
    channel.on('close', () => {
      this.#closed = true
      this.#running?.end(undefined)
    })
  }

  get processGroup(): string | undefined {
    return this.#marks.stdout.processGroup
  }

  get isClosed(): boolean {
    return this.#closed
  }

  #take(stream: 'stdout' | 'stderr', chunk: Buffer): void {
    const rest = this.#marks[stream].rest(chunk)
    this.#running?.take(stream, rest)
  }

  /** Runs a command. Returns undefined if the shell exits first, or if the output exceeds 1 MiB and needs a session. */
  run(argv: readonly string[], stdin: string, following: Following = {}): Promise<Exited | undefined> {
    return new Promise((resolve) => {
      if (this.#closed) return resolve(undefined)
      const mark = `quorate-${randomBytes(12).toString('hex')}`
      this.#running = new Running(mark, following, (exited) => {
        this.#running = undefined
        resolve(exited)
      })
      const tell = `printf '\\n%s %s\\n' ${mark} "$code"`
      // `printf` is built into the shell, so the input never appears in a process's arguments.
      const input = stdin === '' ? '' : `printf %s ${shellCommand([stdin])} 2>/dev/null | `
      this.#channel.write(`(${input}${shellCommand(argv)}) </dev/null; code=$?; ${tell} >&2; ${tell}\n`)
    })
  }

  /** Lets an idle shell exit by itself. */
  end(): void {
    this.#channel.end()
  }

  close(): void {
    this.#channel.close()
  }
}

/** A running command. When it finishes, the shell prints a marker line with the exit code to stdout and stderr. */
class Running {
  readonly end: (exited: Exited | undefined) => void
  readonly #mark: RegExp
  readonly #outputs = { stdout: new Tail(tailBytes), stderr: new Tail(tailBytes) }
  /** The last bytes of each stream, which hold the marker line once it has arrived. */
  readonly #ends = { stdout: '', stderr: '' }
  readonly #onChunk: OnChunk | undefined
  readonly #keepsEnd: boolean

  constructor(mark: string, { onChunk, keepsEnd = false }: Following, end: Running['end']) {
    this.end = end
    this.#keepsEnd = keepsEnd
    this.#onChunk = onChunk && beforeMark(mark, onChunk)
    this.#mark = new RegExp(`\\n${mark} (\\d+)\\n$`)
  }

  take(stream: 'stdout' | 'stderr', chunk: Buffer): void {
    this.#onChunk?.(stream, chunk)
    this.#outputs[stream].push(chunk)
    if (this.#outputs[stream].lostBytes > 0 && !this.#keepsEnd) return this.end(undefined)
    this.#ends[stream] = (this.#ends[stream] + chunk.toString('latin1')).slice(-LONGEST_MARK)
    const [line, code] = this.#mark.exec(this.#ends.stdout) ?? []
    if (line === undefined || !this.#ends.stderr.endsWith(line)) return
    const text = (output: Tail): string => output.text().slice(0, -line.length)
    this.end({ code: Number(code), stdout: text(this.#outputs.stdout), stderr: text(this.#outputs.stderr) })
  }
}

const LONGEST_MARK = 64

/** Passes on what precedes the marker line. Holds back an unfinished line only while it could become the marker. */
function beforeMark(mark: string, onChunk: OnChunk): OnChunk {
  const held: Record<'stdout' | 'stderr', Buffer | undefined> = {
    stdout: Buffer.alloc(0),
    stderr: Buffer.alloc(0),
  }
  return (stream, chunk) => {
    if (held[stream] === undefined) return
    const bytes = Buffer.concat([held[stream], chunk])
    const markAt = bytes.indexOf(mark)
    const lineAt = bytes.lastIndexOf('\n') + 1
    const mayBeMark = mark.startsWith(bytes.toString('latin1', lineAt, lineAt + mark.length))
    // The marker line starts with a line break of its own.
    const end = markAt >= 0 ? markAt - 1 : mayBeMark ? lineAt : bytes.length
    held[stream] = markAt < 0 ? bytes.subarray(end) : undefined
    if (end > 0) onChunk(stream, bytes.subarray(0, end))
  }
}
