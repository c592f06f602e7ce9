import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import { ActionError, InputError, UnknownOutcomeError } from '../../common/failure.ts'
import type { OnPrint } from '../../common/output-piece.ts'
import { redactedEnd } from '../../common/redact/secrets.ts'
import type { SshRunOptions, SshResult } from './connection.ts'
import { endOfStdout, withCutStdout } from './cut-output.ts'
import { type JobFrame, JobFrames } from './job-frames.ts'
import { markReported, runnerScript, waiterScript } from './job-script.ts'
import { ConnectionLost } from './login.ts'
import type { Exited, JobOptions } from './remote-host.ts'
import { rightsOf, sudo, whyNoSudo } from './sudo.ts'
import { Tail } from './tail.ts'
import { messageOf } from '../../../dsl/util/text.ts'
import { sha256Of } from '../../common/sha256.ts'
import { inShell } from '../../common/shell-script.ts'

/** The subset of the host interface that a job needs. */
export interface JobHost {
  readonly name: string
  readonly workDir: string
  /** Runs a command without retrying. Throws `ConnectionLost` or a login error. */
  run(argv: readonly string[], options: SshRunOptions): Promise<SshResult>
  /** Returns true if sudo needs a password or a terminal. */
  sudoAsks(): Promise<boolean>
}

export interface JobRequest {
  readonly key: string
  readonly argv: readonly string[]
  /** Without stdin, the request only attaches to an existing job. */
  readonly stdin?: string
  /**
   * The ID of the caller's attempt. The ID stays the same if the worker dies and the attempt is repeated. If the
   * command failed, repeating the same attempt returns the stored failure. A new attempt reruns the command.
   */
  readonly attempt?: string | undefined
  /** True if the job may already have been started, in which case an unreachable host means an unknown outcome. */
  readonly repeated: boolean
  /** How long to keep trying to reconnect to the host. */
  readonly reconnectMs: number
  readonly onPrint?: OnPrint | undefined
}

/** The command exited with a non-zero code. */
export class JobFailed extends ActionError {
  readonly code: number
  /** The tail of the command's stderr, or of its stdout if stderr is empty. */
  readonly said: string
  /** The command's stdout and stderr, in the same form as for a successful job. */
  readonly printed: Exited

  constructor(message: string, printed: Exited, said: string) {
    super(message)
    this.code = printed.code
    this.said = said
    this.printed = printed
  }
}

/** Starts a job or attaches to it, and waits for it to finish. See `RemoteHost.job`. */
export async function runJob(host: JobHost, request: JobRequest, options: JobOptions): Promise<Exited> {
  const end = await watchToEnd(host, request, options)
  const { exited } = end
  if (end.kind === 'ended' && exited.code === 0) return exited
  const dir = `${jobPath(host, request.key)}${end.apart ? `@${host.name}` : ''}/${end.n}`
  await markFailure(host, request, dir)
  if (end.kind === 'lost') {
    throw new UnknownOutcomeError(
      `The job on ${host.name} disappeared without an exit code: its process was killed or the host restarted. ` +
        `Check what it did (its output is in ${dir}), then retry.${tailOf(exited.stderr)}`,
    )
  }
  const said = redactedEnd(exited.stderr.trim() || endOfStdout(exited), 2000)
  throw new JobFailed(
    `${said === '' ? '' : `${said.replace(/(?<![.!?])$/, '.')}${whyFull(said)}${whyNoSudo(said)} `}The job on ${host.name} exited with code ${exited.code}; its output is in ${dir}.`,
    exited,
    said,
  )
}

/**
 * Waits for a job without starting it, and returns its outcome whatever the exit code. Returns undefined if the job
 * does not exist or has disappeared. Does not mark a failure as reported.
 */
export async function attachToJob(
  host: JobHost,
  key: string,
  options: JobOptions,
): Promise<Exited | undefined> {
  const request: JobRequest = { key, argv: [], repeated: true, reconnectMs: 60_000 }
  const end = await watchToEnd(host, request, options)
  return end.kind === 'ended' ? end.exited : undefined
}

/**
 * Returns a job's directory name: the job's key, or part of the key plus a hash if the key is long or contains special
 * characters.
 */
export function jobDirectory(key: string): string {
  const plain = key.replace(/[^A-Za-z0-9._-]/g, '_')
  if (plain === key && key.length <= 120 && /^[A-Za-z0-9]/.test(key)) return key
  return `j${plain.slice(-100)}.${createHash('sha256').update(key).digest('hex').slice(0, 12)}`
}

export const jobsDirectory = ({ workDir }: Pick<JobHost, 'workDir'>): string => `${workDir}/jobs`

export const jobPath = (host: Pick<JobHost, 'workDir'>, key: string): string =>
  `${jobsDirectory(host)}/${jobDirectory(key)}`

interface JobEnd {
  readonly exited: Exited
  readonly kind: 'ended' | 'lost' | 'none'
  readonly n: number
  readonly apart?: true | undefined
}

/**
 * Returns advice if a command's output indicates a full disk, otherwise "". dash's `printf` reports a full disk as an
 * I/O error.
 */
export function whyFull(said: string): string {
  const full = /No space left on device|printf: .*(?:I\/O|write) error/i.test(said)
  return full ? ' The disk is full. Free up some space, then retry.' : ''
}

const tailOf = (text: string): string => (text.trim() === '' ? '' : ` Output: ${redactedEnd(text, 2000)}`)

/** Watches a job until it finishes, reattaching whenever the connection drops. */
async function watchToEnd(host: JobHost, request: JobRequest, options: JobOptions): Promise<JobEnd> {
  let maybeStarted = request.repeated
  let awaySinceMs: number | undefined
  for (let round = 0; ; round++) {
    try {
      const end = await watchOnce(host, request, options)
      if (end !== undefined) return end
      maybeStarted = true
      awaySinceMs = undefined
    } catch (error) {
      if (error instanceof JobStorageError) throw error
      if (error instanceof UnknownOutcomeError && options.signal?.aborted !== true) throw error
      if (options.signal?.aborted === true) throw stoppedWaiting(host, error, maybeStarted || wasSent(error))
      maybeStarted ||= error instanceof ConnectionLost && error.sent
      awaySinceMs ??= Date.now()
      if (!maybeStarted && !(error instanceof ConnectionLost)) throw error
      if (Date.now() - awaySinceMs > request.reconnectMs) throw gaveUp(host, request, error, maybeStarted)
    }
    await sleep(Math.min(2000, 50 * 2 ** Math.min(round, 6)), undefined, { signal: options.signal }).catch(
      () => {},
    )
  }
}

/**
 * Returns true if the host may have received the command. An abort only happens after the command is sent; earlier
 * failures have their own error classes.
 */
function wasSent(error: unknown): boolean {
  if (error instanceof ConnectionLost) return error.sent
  return !(error instanceof ActionError || error instanceof InputError)
}

function stoppedWaiting(host: JobHost, cause: unknown, maybeStarted: boolean): unknown {
  if (!maybeStarted && !(cause instanceof UnknownOutcomeError)) return cause
  return new UnknownOutcomeError(
    `Stopped waiting for the job on ${host.name}. The job continues to run; a retry will attach to it.`,
    { cause },
  )
}

function gaveUp(host: JobHost, request: JobRequest, cause: unknown, maybeStarted: boolean): Error {
  const why = messageOf(cause)
  if (!maybeStarted) return new ActionError(`${why} The job was not started on ${host.name}.`, { cause })
  return new UnknownOutcomeError(
    `${host.name} was unreachable for ${request.reconnectMs / 1000} s: ${why} The job may still be running; a retry will attach to it.`,
    { cause },
  )
}

/** Attaches once and watches the job. Returns undefined if the connection dropped and the caller should reattach. */
async function watchOnce(
  host: JobHost,
  request: JobRequest,
  options: JobOptions,
): Promise<JobEnd | undefined> {
  const state = new JobState(request, options)
  const frames = new JobFrames((frame) => state.take(frame))
  const onStdout = (chunk: Buffer): void => frames.push(chunk)
  try {
    const ran = await host.run(waitArgv(host, request, await rightsOfJobs(host)), {
      stdin: request.stdin ?? '',
      onStdout,
      onStop: 'leave',
      repeatable: true,
      signal: options.signal,
    })
    const end = state.end(host.name)
    const notKept = ran.code === cannotKeep || ran.code === claimFailed
    if (end !== undefined || (state.attached && !notKept) || ran.code === stdinIncomplete) return end
    const message = `Could not start the job on ${host.name}: ${startFailure(host, ran)}`
    throw notKept ? new JobStorageError(message) : new ActionError(message)
  } catch (error) {
    if (state.attached && options.signal?.aborted === true) {
      throw new UnknownOutcomeError(`Stopped waiting for the job on ${host.name}.`, {
        cause: error,
      })
    }
    throw error
  }
}

/** Exit codes of the waiter in `job-script.ts`. */
const cannotKeep = 91
const stdinIncomplete = 92
const claimFailed = 93

/** The host cannot store the job's files, so it never ran the job. */
export class JobStorageError extends ActionError {}

function startFailure(host: JobHost, ran: SshResult): string {
  const said = ran.stderr.trim()
  const advice = whyFull(said) || ` Check that ${jobsDirectory(host)} is writable.`
  return `the shell exited with code ${ran.code}${said === '' ? '' : ` (${redactedEnd(said, 500)})`}. Nothing was run.${advice}`
}

/** If sudo prompts on a host, the wrapper scripts also run as root, because a detached job cannot answer prompts. */
const rightsOfJobs = async (host: JobHost): Promise<readonly string[]> =>
  (await host.sudoAsks()) ? sudo : []

/** Returns the argv that starts a job or attaches to it. */
function waitArgv(host: JobHost, request: JobRequest, rights: readonly string[]): readonly string[] {
  const { key, argv, stdin, attempt } = request
  const job = [jobsDirectory(host), jobDirectory(key), host.name, attempt ?? '-']
  const stdinBytes = stdin === undefined ? -1 : Buffer.byteLength(stdin)
  // The whole command must fit in one SSH packet, which a server may limit to 32 KiB, so scripts are not sent twice.
  // Source: RFC 4253, section 6.1.
  const shortened = argv.map((word) => (word.length > 1000 ? `${word.slice(0, 100)}…` : word))
  const record = JSON.stringify({ key, argv: shortened, attempt })
  const command = rights.length === 0 ? argv : argv.slice(rightsOf(argv).length)
  return [...rights, ...inShell('wait', waiterScript, ...job, stdinBytes, runnerScript, record, ...command)]
}

/** Collects the frames that arrive while attached. */
class JobState {
  #attached: Extract<JobFrame, { kind: 'attached' }> | undefined
  #ended: Extract<JobFrame, { kind: 'code' } | { kind: 'lost' }> | undefined
  #none = false
  #complete = false
  #cut = false
  #stdout = ''
  #stderr = ''
  #process = ''
  /** The newest part of stdout while the job runs. */
  readonly #progress = new Tail(65_536)
  readonly #request: JobRequest
  readonly #options: JobOptions

  constructor(request: JobRequest, options: JobOptions) {
    this.#request = request
    this.#options = options
  }

  get attached(): boolean {
    return this.#attached !== undefined
  }

  take(frame: JobFrame): void {
    if (frame.kind === 'attached') this.#attached = frame
    else if (frame.kind === 'end') this.#complete = true
    else if (frame.kind === 'cut') this.#cut = true
    else if (frame.kind === 'none') this.#none = true
    else if (frame.kind === 'process') this.#process = frame.id
    else if (frame.kind === 'code' || frame.kind === 'lost') this.#ended = frame
    else this.#output(frame)
  }

  end(host: string): JobEnd | undefined {
    if (this.#none) return noJob
    const [attached, ended] = [this.#attached, this.#ended]
    if (attached === undefined || ended === undefined || !this.#complete) return undefined
    const [code, stdout, stderr] = [ended.kind === 'lost' ? -1 : ended.code, this.#stdout, this.#stderr]
    const exited = this.#cut ? withCutStdout(host, code, stdout, stderr) : { code, stdout, stderr }
    return { kind: ended.kind === 'lost' ? 'lost' : 'ended', n: attached.n, apart: attached.apart, exited }
  }

  #output({ kind, bytes, from, isLast }: Extract<JobFrame, { from: number }>): void {
    const { key, onPrint } = this.#request
    onPrint?.({
      execution: sha256Of(`${key} ${this.#attached?.n} ${this.#process}`).slice(0, 32),
      stream: kind === 'out' ? 'stdout' : 'stderr',
      from,
      bytes,
      outlivesCaller: !isLast,
    })
    if (kind === 'err') {
      if (isLast) this.#stderr = bytes.toString()
      return
    }
    if (!isLast) this.#progress.push(bytes)
    const text = isLast ? bytes.toString() : this.#progress.text()
    if (text !== this.#stdout) this.#options.onOutput?.(text)
    this.#stdout = text
  }
}

const noJob: JobEnd = { kind: 'none', n: 0, exited: { code: -1, stdout: '', stderr: '' } }

/**
 * Marks a failure as reported, so that the next call runs the job again. If the marker cannot be written, the next call
 * gets the stored failure.
 */
async function markFailure(host: JobHost, { attempt }: JobRequest, dir: string): Promise<void> {
  await rightsOfJobs(host)
    .then((rights) =>
      host.run([...rights, ...markReported(dir, attempt ?? '-')], { timeoutMs: timeoutsOf().patient }),
    )
    .catch(() => {})
}
