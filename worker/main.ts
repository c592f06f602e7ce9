import { fileURLToPath } from 'node:url'
import { InputError } from '../activities/common/failure.ts'
import { secrets } from '../activities/common/redact/secrets.ts'
import { StoreError } from '../audit/record/store.ts'
import {
  type Configuration,
  ConfigurationError,
  type WorkerVariables,
  readConfiguration,
} from './configuration.ts'
import { learnSettings } from './known-secrets.ts'
import { workerLogger } from './log.ts'
import { type RunningWorker, startWorker, UnreachableError } from './start-worker.ts'
import { messageOf } from '../dsl/util/text.ts'

/**
 * Runs a worker until SIGINT or SIGTERM, and returns the exit code: 0 after a signal, 2 for invalid settings, an
 * invalid inventory or an unusable record, 4 when Temporal does not answer, and 1 for all other errors.
 */
export async function runWorker(environment: WorkerVariables = process.env): Promise<number> {
  try {
    const configuration = readConfiguration(environment)
    learnSettings(environment, configuration)
    if (configuration.breakGlass !== undefined) say(breakGlassWarning(configuration.breakGlass))
    const worker = await startWorker(configuration, workerLogger(say), say)
    await runUntilSignal(worker, configuration)
    return 0
  } catch (error) {
    say(messageOf(error))
    return exitCodeOf(error)
  }
}

async function runUntilSignal(
  worker: RunningWorker,
  { temporal, taskQueue, inventory }: Configuration,
): Promise<void> {
  const stop = (): void => void worker.stop().catch(() => undefined)
  process.once('SIGINT', stop)
  process.once('SIGTERM', stop)
  if (worker.advice !== undefined) say(worker.advice)
  say(
    `Ready. Polls the task queue "${taskQueue}" at ${temporal.address} (${temporal.namespace}), with the inventory ${inventory}.`,
  )
  try {
    await worker.ended
  } finally {
    process.off('SIGINT', stop)
    process.off('SIGTERM', stop)
  }
}

function exitCodeOf(error: unknown): number {
  if (error instanceof ConfigurationError || error instanceof InputError || error instanceof StoreError)
    return 2
  return error instanceof UnreachableError ? 4 : 1
}

const say = (line: string): void => void process.stderr.write(`${secrets.text(line)}\n`)

const breakGlassWarning = (reason: string): string =>
  `QUORATE_AUDIT_BREAK_GLASS IS SET (${reason}): while the record cannot be written, runs continue WITHOUT it. The worker keeps their events and records them later, with this reason. Unset the variable as soon as the record works again.`

// All connections are closed here, but a socket to a host without power could block the exit for minutes.
if (process.argv[1] === fileURLToPath(import.meta.url)) process.exit(await runWorker())
