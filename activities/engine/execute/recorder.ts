import type { NewEvent } from '../../../audit/record/event.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import type { Action } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import { type MakeEntry, type RecordEntry, type Recorder, RecordError } from '../action/record.ts'
import { turns } from '../../common/turns.ts'

/** The attempt that the events belong to. */
export interface Recorded {
  readonly action: Pick<Action, 'name' | 'effect'>
  readonly request: Pick<ActionRequest, 'run' | 'step' | 'summary'>
  readonly environment: Pick<Environment, 'record'>
  readonly attempt: { readonly id: string; readonly number: number }
}

export type AttemptLog = ReturnType<typeof attemptLog>

/** Numbers the events of an attempt and writes them in order. */
export function attemptLog({ action, request, environment: { record }, attempt }: Recorded) {
  const { run, step, summary } = request
  const pending: RecordEntry[] = []
  let count = 0
  let timer: NodeJS.Timeout | undefined
  let isWriting = false
  let unwrittenSinceMs: number | undefined
  const inTurn = turns()

  const flush = async (more: readonly RecordEntry[]): Promise<void> => {
    clearTimeout(timer)
    timer = undefined
    const entries = [...pending, ...more]
    if (entries.length === 0) return
    unwrittenSinceMs ??= performance.now()
    isWriting = true
    try {
      for (const { blobs } of entries) for (const blob of blobs) await record.putBlob(blob)
      await record.append(entries.map(({ event }) => event))
    } finally {
      isWriting = false
    }
    unwrittenSinceMs = undefined
    pending.length = 0
  }
  const write = (more: readonly RecordEntry[]): Promise<void> => inTurn(() => flush(more))
  return {
    /** True if the attempt may have changed something. If it is a repeat, the worker that died may have done so. */
    touched: attempt.number > 1 && action.effect !== 'read',
    /** True while a write is overdue. Several writes may have to time out in turn before the step is interrupted. */
    isHanging: () => isWriting && performance.now() - (unwrittenSinceMs ?? Infinity) > overdueMs,
    entries(): MakeEntry {
      const number = ++count
      return (name, data, { host, blobs = [] } = {}) => ({
        // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- the signature ties the data to the name
        event: {
          run: run.key,
          workflow: run.id,
          id: `${step}/${attempt.id}.${attempt.number}/${number}/${name}`,
          at: new Date().toISOString(),
          name,
          step,
          action: action.name,
          attempt: attempt.number,
          ...(host !== undefined && { host }),
          ...(summary !== undefined && name.startsWith('action.') && { summary }),
          data,
        } as unknown as NewEvent,
        blobs,
      })
    },
    /** Writes the queued entries and then these. Throws if that fails. */
    write,
    /** Writes an entry, or queues it and returns the error. */
    writeOrQueue: (entry: RecordEntry): Promise<unknown> =>
      inTurn(() =>
        flush([entry]).catch((error: unknown) => {
          pending.push(entry)
          return error
        }),
      ),
    queue: (entry: RecordEntry): Promise<void> =>
      inTurn(async () => {
        pending.push(entry)
        timer ??= setTimeout(() => void write([]).catch(() => undefined), laterMs).unref()
      }),
  }
}

const laterMs = 1000
const overdueMs = 5000

/**
 * Creates the recorder for one pass through an action. A change never waits for the audit log, because the checks that
 * allowed it would be out of date. The pass is stopped instead, and stays stopped when the log returns.
 */
export function createRecorder(log: AttemptLog): Recorder {
  const stop = new AbortController()
  const inTurn = turns()
  let stopped: RecordError | undefined
  /** The error of a write that held up the action before it failed. */
  let stalled: unknown
  const stopFor = (error: unknown): never => {
    stopped ??= new RecordError(error)
    stop.abort(stopped)
    throw stopped
  }
  return {
    entries: () => log.entries(),
    intent: (entry, effect) =>
      inTurn(async () => {
        if (stopped ?? stalled) stopFor(stalled)
        await log.write([entry]).catch(stopFor)
        if (effect) log.touched = true
      }),
    outcome: (entry) =>
      inTurn(async () => {
        const startMs = performance.now()
        const error = await log.writeOrQueue(entry)
        if (performance.now() - startMs > stallMs) stalled ??= error
      }),
    later: (entry) => inTurn(() => log.queue(entry)),
    touch() {
      if (stopped) throw stopped
      log.touched = true
    },
    get stopped() {
      return stopped
    },
    signal: stop.signal,
  }
}

const stallMs = 1000
