import { randomBytes } from 'node:crypto'
import type { SshChannel } from './login.ts'
import { AfterMark } from './after-mark.ts'
import { shellCommand } from './quote.ts'
import type { Exited } from './remote-host.ts'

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

  #take(stream: 'stdout' | 'stderr', chunk: Buffer): void {
    const rest = this.#marks[stream].rest(chunk)
    this.#running?.take(stream, rest)
  }

  /** Runs a command. Returns undefined if the shell exits first or the output is longer than 1 MiB. */
  run(argv: readonly string[], stdin: string): Promise<Exited | undefined> {
    return new Promise((resolve) => {
      if (this.#closed) return resolve(undefined)
      const mark = randomBytes(12).toString('hex')
      this.#running = new Running(mark, (exited) => {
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
  readonly #outputs = { stdout: Buffer.alloc(0), stderr: Buffer.alloc(0) }

  constructor(mark: string, end: Running['end']) {
    this.end = end
    this.#mark = new RegExp(`\\n${mark} (\\d+)\\n$`)
  }

  take(stream: 'stdout' | 'stderr', chunk: Buffer): void {
    this.#outputs[stream] = Buffer.concat([this.#outputs[stream], chunk])
    const [stdout, stderr] = [this.#outputs.stdout, this.#outputs.stderr].map((output) => this.#whole(output))
    if (stdout && stderr) this.end({ code: stdout.code, stdout: stdout.text, stderr: stderr.text })
    else if (this.#outputs[stream].length > LONGEST_OUTPUT) this.end(undefined)
  }

  /** Returns the output once the marker line has arrived. */
  #whole(output: Buffer): { readonly text: string; readonly code: number } | undefined {
    const [line, code] = this.#mark.exec(output.subarray(-LONGEST_MARK).toString('latin1')) ?? []
    if (line === undefined) return undefined
    return { text: output.subarray(0, output.length - line.length).toString('utf8'), code: Number(code) }
  }
}

const LONGEST_OUTPUT = 1024 * 1024
const LONGEST_MARK = 64
