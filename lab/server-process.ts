import type { ChildProcess } from 'node:child_process'
import { statSync } from 'node:fs'
import { endWithParent } from './end-with-parent.ts'
import { logTail, spawnWithLog } from './lab-host.ts'
import { pollUntil } from './poll.ts'
import type { PortLease } from './ports.ts'

export interface ServerOptions {
  /** The name shown in errors, such as `Synapse`. */
  readonly title: string
  readonly address: string
  readonly program: string
  readonly args: readonly string[]
  /** Environment variables to add to those of this process. */
  readonly environment?: Readonly<Record<string, string>>
  /** The server's output is appended to this file. */
  readonly logFile: string
  /** Returns whether the server is responding to requests. */
  readonly answers: () => Promise<boolean>
  /** The default is 60 s, because a busy machine takes much longer than the usual 2 to 5 s. */
  readonly startTimeoutMs?: number | undefined
}

/**
 * A child server that is terminated when this process exits. It runs in its own session so that Ctrl-C in the terminal
 * does not stop it before the programs that depend on it.
 */
export class ServerProcess {
  readonly #options: ServerOptions
  #child: ChildProcess | undefined
  /** Resolves with the reason once the process has exited or failed to start. */
  #ended = Promise.resolve('')

  constructor(options: ServerOptions) {
    this.#options = options
  }

  /** The process ID while the server is running. */
  get pid(): number | undefined {
    const child = this.#child
    return child?.exitCode === null && child.signalCode === null ? child.pid : undefined
  }

  /** Resolves once the server responds. On timeout, kills the server and throws an error with the tail of its log. */
  async start(): Promise<void> {
    const { program, args, environment, logFile } = this.#options
    const earlierBytes = statSync(logFile, { throwIfNoEntry: false })?.size ?? 0
    const child = spawnWithLog(program, args, logFile, { ...process.env, ...environment })
    const cancel = endWithParent(child.pid)
    this.#child = child
    this.#ended = new Promise((resolve) => {
      child.once('error', (error) => resolve(error.message))
      child.once('exit', (code, signal) => {
        cancel()
        resolve(`it exited with ${code ?? signal}`)
      })
    })
    try {
      await this.#untilAnswers(earlierBytes)
    } catch (error) {
      await this.end('SIGKILL')
      throw error
    }
  }

  /** Signals the process and waits for it to exit. Sends SIGKILL if it is still running 10 s after SIGTERM. */
  async end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    if (this.pid === undefined) return
    this.#child?.kill(signal)
    const timer = setTimeout(() => this.#child?.kill('SIGKILL'), STOP_TIMEOUT_MS)
    await this.#ended
    clearTimeout(timer)
  }

  async restart(): Promise<void> {
    await this.end('SIGTERM')
    await this.start()
  }

  async #untilAnswers(earlierBytes: number): Promise<void> {
    const { title, address, answers, logFile, startTimeoutMs = START_TIMEOUT_MS } = this.#options
    if (await pollUntil(answers, startTimeoutMs, 50, () => this.pid === undefined)) return
    const failure =
      this.pid === undefined
        ? `did not start on ${address}: ${await this.#ended}`
        : `did not respond on ${address} within ${startTimeoutMs / 1000} s`
    throw new Error(`${title} ${failure}; ${logTail(logFile, earlierBytes)}`)
  }
}

const START_TIMEOUT_MS = 60_000
const STOP_TIMEOUT_MS = 10_000

/** Starts a server on reserved ports. Releases them if it does not start. */
export async function startServer(lease: PortLease, options: ServerOptions) {
  const server = new ServerProcess(options)
  await server.start().catch((error: unknown) => {
    lease.release()
    throw error
  })
  return {
    /** Stays the same after a restart. */
    address: options.address,
    /** Returns the process ID while the server is running. */
    pid: () => server.pid,
    /** Kills the server with SIGKILL to simulate a crash. The ports stay reserved for `restart`. */
    kill9: () => server.end('SIGKILL'),
    /** Restarts the server with the same ports and data. Resolves once it responds. */
    restart: () => server.restart(),
    /** Stops the server and releases its ports. Safe to call more than once. */
    stop: () => server.end('SIGTERM').then(lease.release),
  }
}
