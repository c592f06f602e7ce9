import { type ChildProcess, spawn } from 'node:child_process'
import { closeSync, mkdirSync, openSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { freshPollers, openConnection, type TemporalConnection } from '../../client/connection.ts'
import { endWithParent } from '../../lab/end-with-parent.ts'
import { logTail } from '../../lab/lab-host.ts'
import { packageRoot } from '../../lab/layout.ts'
import { endMarked, type ProcessMark, markEnvironment } from '../../lab/marker.ts'

export interface WorkerOptions {
  /** Contains the worker's log, PID file (`worker.pid`) and audit log. */
  readonly directory: string
  readonly address: string
  readonly inventory: string
  readonly mark: ProcessMark
  readonly environment: NodeJS.ProcessEnv
  readonly say: (line: string) => void
  readonly signal: AbortSignal
  /** The process for the first start, if it has been launched in advance. */
  readonly loading?: LoadingWorker | undefined
}

/**
 * A worker in its own process. It is restarted if it exits unexpectedly, so that users can experiment with killing it.
 */
export type WorkerProcess = Awaited<ReturnType<typeof startWorkerProcess>>

/** Starts a worker and returns once it is polling. On failure, stops the worker and throws with its log tail. */
export async function startWorkerProcess(options: WorkerOptions) {
  let stopping = false
  let ended: string | undefined
  let child: ChildProcess | undefined
  const start = (loading: LoadingWorker): void => {
    ended = undefined
    child = loading.child
    loading.begin(options)
    void loading.ended.then(restart)
  }
  const restart = (how: string): void => {
    ended = how
    if (stopping || !ready) return
    options.say(`The worker exited (${how}). Restarting it.`)
    setTimeout(() => stopping || start(launchWorker(options)), RESTART_AFTER_MS)
  }
  let ready = false
  /**
   * Stops the worker, giving running actions a few seconds to finish. If `impatience` is given, waits until that signal
   * aborts instead, so that the worker can, for example, bring a member back up. Idempotent.
   */
  const stop = async (impatience?: AbortSignal): Promise<void> => {
    stopping = true
    if (impatience === undefined) return endMarked(options.mark, GRACE_MS)
    // Signal only the worker, because it still needs its child processes.
    child?.kill('SIGTERM')
    const runs = (): boolean => ended === undefined && !impatience.aborted
    while (runs()) await sleep(20)
    await endMarked(options.mark)
  }
  try {
    options.signal.throwIfAborted()
    const first = options.loading ?? launchWorker(options)
    start(first)
    await withServer(options.address, (connection) =>
      untilReady(options, connection, () => ended, first.earlierBytes),
    )
    ready = true
    return { stop }
  } catch (error) {
    await stop()
    throw error
  }
}

/** Replaces the user's Temporal configuration and task queue with the address of this server. */
export function onlyServer(environment: NodeJS.ProcessEnv, address: string): NodeJS.ProcessEnv {
  const others = Object.entries(environment).filter(
    ([name]) => !name.startsWith('TEMPORAL_') && name !== 'QUORATE_TASK_QUEUE',
  )
  // @temporalio/envconfig 1.24 accepts a missing file, but not an empty one.
  return {
    ...Object.fromEntries(others),
    TEMPORAL_ADDRESS: address,
    TEMPORAL_CONFIG_FILE: '/nonexistent/temporal.toml',
  }
}

/** Connects to this server for the duration of `use`, ignoring the user's configuration. */
export async function withServer<Answer>(
  address: string,
  use: (connection: TemporalConnection) => Promise<Answer>,
): Promise<Answer> {
  return closeAfter(await openConnection({ environment: onlyServer({}, address) }), use)
}

const RESTART_AFTER_MS = 500
const GRACE_MS = 5_000
/** Generous, because startup can take minutes on a busy machine. A process that exits is detected immediately. */
export const READY_WITHIN_MS = 600_000
const SLOW_AFTER_MS = 30_000

const logFile = ({ directory }: Pick<WorkerOptions, 'directory'>): string => join(directory, 'worker.log')

/** A worker's process that has no settings yet. It loads its code meanwhile, which takes as long as Temporal's start. */
export type LoadingWorker = ReturnType<typeof launchWorker>

export function launchWorker(options: Pick<WorkerOptions, 'directory' | 'mark' | 'environment'>) {
  const { directory, mark } = options
  mkdirSync(directory, { recursive: true })
  const earlierBytes = statSync(logFile(options), { throwIfNoEntry: false })?.size
  const log = openSync(logFile(options), 'a')
  const child = spawn(
    process.execPath,
    [join(packageRoot(), 'dist', 'service', 'main.js'), '--settings-on-stdin'],
    {
      detached: true,
      stdio: ['pipe', log, log],
      env: { ...options.environment, ...markEnvironment(mark) },
    },
  )
  closeSync(log)
  child.unref()
  // `ended` reports a process that exits before it has read its settings.
  child.stdin?.on('error', () => undefined)
  const callOff = child.pid === undefined ? () => undefined : endWithParent(child.pid)
  const ended = new Promise<string>((resolve) => {
    child.once('error', ({ message }) => resolve(message))
    child.once('exit', (code, signal) => {
      callOff()
      resolve(`exit status ${code ?? signal}`)
    })
  })
  return {
    child,
    ended,
    earlierBytes,
    begin({ address, inventory, environment }: WorkerOptions): void {
      writeFileSync(join(directory, 'worker.pid'), `${child.pid ?? ''}\n`)
      const own = { QUORATE_INVENTORY: inventory, QUORATE_HOME: directory, QUORATE_STATE: directory }
      child.stdin?.end(
        JSON.stringify({ ...onlyServer(environment, address), ...own, ...markEnvironment(mark) }),
      )
    },
  }
}

async function untilReady(
  options: WorkerOptions,
  connection: TemporalConnection,
  ended: () => string | undefined,
  earlierBytes: number | undefined,
): Promise<void> {
  const { signal, say } = options
  const log = () => logTail(logFile(options), earlierBytes)
  const deadline = Date.now() + READY_WITHIN_MS
  const slow = setTimeout(say, SLOW_AFTER_MS, `The worker is still starting. Its log is ${logFile(options)}.`)
  try {
    for (let pauseMs = 50; ; pauseMs = Math.min(1000, pauseMs * 1.03)) {
      signal.throwIfAborted()
      const how = ended()
      if (how !== undefined) throw new Error(`The worker failed to start (${how}); ${log()}`)
      if ((await freshPollers(connection).catch(() => [])).length > 0) return
      if (Date.now() > deadline)
        throw new Error(`The worker was not ready within ${READY_WITHIN_MS / 1000} s; ${log()}`)
      await sleep(pauseMs)
    }
  } finally {
    clearTimeout(slow)
  }
}
