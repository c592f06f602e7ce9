import { setTimeout as sleep } from 'node:timers/promises'
import type { NewEvent } from '../../../audit/record/event.ts'
import type { ActionRequest } from '../../../workflows/contract/ports.ts'
import type { Action } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import { type RecordEntry, type Recorder, RecordError } from '../action/record.ts'
import { turns } from '../../common/turns.ts'

/** The attempt that the events belong to. */
export interface Recorded {
  readonly action: Pick<Action, 'name' | 'effect'>
  readonly request: Pick<ActionRequest, 'run' | 'step' | 'summary'>
  readonly environment: Pick<Environment, 'record' | 'recordWaitMs'>
  readonly attempt: { readonly id: string; readonly number: number; readonly signal: AbortSignal }
}

export function createRecorder({ action, request, environment, attempt }: Recorded): Recorder {
  const { record, recordWaitMs = defaultWaitMs } = environment
  const { run, step, summary } = request
  const stop = new AbortController()
  const pending: RecordEntry[] = []
  let count = 0
  // If this attempt is a repeat, the worker that died may already have made changes.
  let touched = attempt.number > 1 && action.effect !== 'read'
  let stopped: RecordError | undefined
  let timer: NodeJS.Timeout | undefined
  const inTurn = turns()

  const write = async (more: readonly RecordEntry[]): Promise<void> => {
    clearTimeout(timer)
    timer = undefined
    const entries = [...pending, ...more]
    if (entries.length === 0) return
    for (const { blobs } of entries) for (const blob of blobs) await record.putBlob(blob)
    await record.append(entries.map(({ event }) => event))
    pending.length = 0
  }
  const writeWithRetries = async (more: readonly RecordEntry[]): Promise<void> => {
    const endMs = performance.now() + (attempt.signal.aborted ? 0 : recordWaitMs)
    for (let pauseMs = 50; ; pauseMs = Math.min(2 * pauseMs, 1000)) {
      try {
        return await write(more)
      } catch (error) {
        if (performance.now() + pauseMs > endMs) throw error
        await sleep(pauseMs)
      }
    }
  }
  return {
    entries: () => {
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
    intent: (entry, effect) =>
      inTurn(async () => {
        if (stopped) throw stopped
        try {
          await (touched ? writeWithRetries([entry]) : write([entry]))
        } catch (error) {
          stopped = new RecordError(error, touched)
          stop.abort(stopped)
          throw stopped
        }
        if (effect) touched = true
      }),
    outcome: (entry) =>
      inTurn(async () => {
        await write([entry]).catch(() => pending.push(entry))
      }),
    later: (entry) =>
      inTurn(async () => {
        pending.push(entry)
        timer ??= setTimeout(() => void inTurn(() => write([]).catch(() => undefined)), laterMs).unref()
      }),
    last: (entries) =>
      inTurn(async () => {
        try {
          await (stopped ? write(entries) : writeWithRetries(entries))
          return undefined
        } catch (error) {
          return error
        }
      }),
    touch: () => {
      touched = true
    },
    get stopped() {
      return stopped
    },
    signal: stop.signal,
  }
}

const defaultWaitMs = 10_000
const laterMs = 1000
