import { ApplicationFailure } from '@temporalio/common'
import type { RecordPort } from '../../activities/engine/action/record.ts'
import type { NewEvent } from '../../audit/record/event.ts'
import type { RunRow } from '../../audit/record/store.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { afterColon, messageOf } from '../../dsl/util/text.ts'
import type { LogFields, WorkerLog } from './log.ts'
import type { AroundStep } from '../steps/step-hooks.ts'

export type StepOutcome = 'done' | 'failed' | 'refused' | 'unknown' | 'interrupted'

type Thrown = { readonly error: unknown }

/** Runs `work`, and reports how long it took and what it threw. */
export async function timed<Value>(
  work: () => Promise<Value>,
  report: (ms: number, thrown?: Thrown) => void,
): Promise<Value> {
  const startMs = performance.now()
  try {
    const value = await work()
    report(performance.now() - startMs)
    return value
  } catch (error) {
    report(performance.now() - startMs, { error })
    throw error
  }
}

/** Returns the outcome of a step. `interrupted` means that it was cancelled or its worker stopped. */
export function stepOutcomeOf(thrown: Thrown | undefined): StepOutcome {
  if (thrown === undefined) return 'done'
  const { error } = thrown
  const { kind } = recordOf(error instanceof ApplicationFailure ? error.details?.[0] : undefined)
  return kind === 'failed' || kind === 'refused' || kind === 'unknown' ? kind : 'interrupted'
}

/** Logs the end of every step, and the start of steps that change something or wait. Omits inputs and outputs. */
export const logSteps =
  (log: WorkerLog): AroundStep =>
  async ({ action, request, attempt }, perform) => {
    const { run, step, summary = action.name, gate } = request
    const text = (name: string) => [request.with[name]].find((value) => typeof value === 'string')
    const about: LogFields = {
      run: run.id,
      runbook: run.runbook,
      cluster: run.cluster ?? text('cluster'),
      step,
      action: action.name,
      host: text('host'),
      attempt,
    }
    if (action.effect !== 'read' || gate) log('info', `${summary}: started`, about)
    return timed(perform, (exactMs, thrown) => {
      const [outcome, ms] = [stepOutcomeOf(thrown), Math.round(exactMs)]
      const message = `${summary}: ${outcome} after ${elapsed(ms)}${afterColon(thrown ? messageOf(thrown.error) : '')}`
      log(thrown ? 'warn' : 'info', message, { ...about, outcome, ms })
    })
  }

/** Wraps the audit log so that run starts, questions and decisions also appear in the worker log. */
export const logEvents = (record: RecordPort, log: WorkerLog): RecordPort => ({
  putBlob: (content) => record.putBlob(content),
  async append(events) {
    await record.append(events)
    for (const event of events) logEvent(event, log)
  },
})

function logEvent(event: NewEvent, log: WorkerLog): void {
  const { workflow: run, step } = event
  if (event.name === 'run.began') {
    const { runbook, cluster, by } = event.data
    log('info', `${runbook} was started by ${by}`, { run, runbook, cluster })
  }
  if (event.name === 'person.asked') log('warn', 'The run is waiting for a decision', { run, step })
  if (event.name === 'person.decided') {
    const { decision, by } = recordOf(event.data.entry)
    log('info', `${String(by)} decided: ${String(decision)}`, { run, step })
  }
}

export function logRunEnd({ workflow: run, began, ended }: RunRow, log: WorkerLog): void {
  if (ended === undefined) return
  const { outcome, message, startedMs, endedMs } = ended
  const isWell = outcome === 'done' || outcome === 'planned'
  log(isWell ? 'info' : 'warn', `The run finished: ${outcome}${afterColon(isWell ? '' : message)}`, {
    run,
    runbook: began?.runbook,
    cluster: began?.cluster,
    outcome,
    ms: endedMs - startedMs,
  })
}
