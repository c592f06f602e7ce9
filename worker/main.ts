import { once, setMaxListeners } from 'node:events'
import { constants } from 'node:os'
import { json } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { InputError } from '../activities/common/failure.ts'
import { useProxies } from '../activities/common/http/dispatcher.ts'
import { namesProxy } from '../dsl/util/proxy.ts'
import { StoreError } from '../audit/record/store.ts'
import {
  type Configuration,
  ConfigurationError,
  type WorkerVariables,
  readConfiguration,
} from './settings/configuration.ts'
import { learnSettings } from './settings/known-secrets.ts'
import { createLog, type WorkerLog } from './monitoring/log.ts'
import { type RunningWorker, startWorker, UnreachableError } from './start-worker.ts'
import { startWatching, type Watching } from './monitoring/watching.ts'
import { messageOf } from '../dsl/util/text.ts'

/**
 * Runs a worker until SIGINT or SIGTERM and returns the exit code: 0 after a signal; 2 for invalid configuration, an
 * invalid inventory or an unusable audit log; 4 if Temporal is unreachable; 1 for any other error.
 */
export async function runWorker(environment: WorkerVariables = process.env): Promise<number> {
  const format = environment['QUORATE_LOG'] === 'json' ? 'json' : 'text'
  const log = createLog(format, (line) => void process.stderr.write(`${line}\n`))
  // Send Node's warnings to the log. Raise the listener limit, because each host call adds an abort listener.
  process
    .removeAllListeners('warning')
    .on('warning', ({ name, message }) => log('warn', `${name}: ${message}`))
  setMaxListeners(1000)
  // By default, Node exits on an unhandled rejection, which would interrupt every run.
  process.on('unhandledRejection', (error) => {
    const details = error instanceof Error ? error.stack : messageOf(error)
    log('error', `Unhandled rejection. This is a bug: ${details}`)
  })
  let watching: Watching | undefined
  try {
    const configuration = readConfiguration(environment)
    if (namesProxy(process.env)) useProxies(process.env)
    learnSettings(environment, configuration)
    if (configuration.breakGlass !== undefined) log('warn', breakGlassWarning(configuration.breakGlass))
    watching = configuration.listen && (await startWatching(configuration.listen, configuration, log))
    const worker = await startWorker(configuration, environment, log, watching)
    await runUntilSignal(worker, log, readyLine(configuration, watching))
    return 0
  } catch (error) {
    log('error', messageOf(error))
    return exitCodeOf(error)
  } finally {
    await watching?.close()
  }
}

const signals = ['SIGINT', 'SIGTERM'] as const

async function runUntilSignal(worker: RunningWorker, log: WorkerLog, ready: string): Promise<void> {
  const first = new AbortController()
  const onSignal = (signal: (typeof signals)[number]): void => {
    if (!first.signal.aborted) return first.abort()
    log('warn', 'Received a second signal; exiting immediately. The next worker will resume the active runs.')
    for (const each of signals) process.off(each, onSignal)
    process.kill(process.pid, signal)
    // PID 1 in a container only receives signals that it has a handler for: pid_namespaces(7).
    process.exit(128 + constants.signals[signal])
  }
  for (const signal of signals) process.on(signal, onSignal)
  log('info', ready)
  try {
    await Promise.race([worker.ended, once(first.signal, 'abort')])
    await worker.stop()
    log('info', 'Stopped.')
  } finally {
    for (const signal of signals) process.off(signal, onSignal)
  }
}

function readyLine({ temporal, taskQueue, inventory }: Configuration, watching?: Watching): string {
  const endpoints = watching ? ` Health and metrics: ${watching.url}` : ''
  return `Ready. Polling task queue "${taskQueue}" at ${temporal.address} (${temporal.namespace}) with inventory ${inventory}.${endpoints}`
}

function exitCodeOf(error: unknown): number {
  if (error instanceof ConfigurationError || error instanceof InputError || error instanceof StoreError)
    return 2
  return error instanceof UnreachableError ? 4 : 1
}

const breakGlassWarning = (reason: string): string =>
  `QUORATE_AUDIT_BREAK_GLASS IS SET (${reason}): if the audit log cannot be written, runs continue WITHOUT it. The worker buffers their events and records them later, along with this reason. Unset the variable as soon as the audit log is available again.`

/** A command that starts local servers sends the worker's environment once Temporal is running. */
async function replaceEnvironment(): Promise<void> {
  const variables = await json(process.stdin)
  for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name)
  Object.assign(process.env, variables)
}

// All connections are closed by now, but a socket to a powered-off host could block the exit for minutes.
if (process.argv[1] === fileURLToPath(import.meta.url)) {
  if (process.argv[2] === '--settings-on-stdin') await replaceEnvironment()
  process.exit(await runWorker())
}
