import type { RunSnapshot } from '../../client/run.ts'
import type { StepView } from '../../workflows/contract/ports.ts'
import { rateMeter } from './rates.ts'

/**
 * Returns a function that reports what changed in a run since the previous call, for `--json`. The object always has
 * `at`, `id` and `phase`; `steps` contains only changed steps. `null` means that a value was removed. The run's result
 * is not included, because `runJson` prints it at the end.
 */
export function jsonLineWriter(): (run: RunSnapshot, now: number) => object | undefined {
  const rates = rateMeter()
  const steps = new Map<string, string>()
  const values = new Map<string, string>()
  return (run, now) => {
    const changed = (run.status?.view.steps ?? []).filter((step) => isNew(steps, step.step, step))
    const parts: Readonly<Record<string, unknown>> = {
      down: run.down,
      waiting: run.status?.view.waiting,
      scheduled: run.scheduledMs === undefined ? undefined : new Date(run.scheduledMs).toISOString(),
      paused: run.status?.paused,
      queuedBehind: run.status?.queuedBehind,
      cancelRequested: run.status?.cancelRequested === true ? true : undefined,
      progress: run.open && run.progress.length > 0 ? rates(run.progress, now) : undefined,
      members: run.sight?.members.map(({ lag: _lag, ...member }) => member),
      availability: run.open ? withoutTime(run.availability) : undefined,
    }
    const news = Object.entries(parts).filter(([name, part]) => isNew(values, name, part ?? null))
    const phase = isNew(values, 'phase', run.phase ?? null)
    if (!phase && changed.length === 0 && news.length === 0) return undefined
    return {
      at: new Date(now).toISOString(),
      id: run.id,
      phase: run.phase,
      ...(changed.length === 0 ? {} : { steps: changed.map(stepJson) }),
      ...(run.sight &&
        news.some(([name]) => name === 'members') && {
          membersObserved: new Date(run.sight.atMs).toISOString(),
        }),
      ...Object.fromEntries(news.map(([name, part]) => [name, part ?? null])),
    }
  }
}

/** Stores a value, and returns true if it has changed. A value that was never set counts as `null`. */
function isNew(values: Map<string, string>, name: string, value: unknown): boolean {
  const text = JSON.stringify(value)
  if ((values.get(name) ?? 'null') === text) return false
  values.set(name, text)
  return true
}

/** Removes the availability values that change with every poll. Keeps the gaps and failures. */
function withoutTime(availability: RunSnapshot['availability']): unknown {
  if (availability === undefined) return undefined
  const { untilMs: _until, writes, reads, ...rest } = availability
  const part = ({ acknowledged: _acknowledged, ...others }: typeof writes) => others
  return { ...rest, writes: part(writes), reads: part(reads) }
}

const stepJson = ({ step, summary, status, note, startedMs, endedMs }: StepView): object => ({
  step,
  summary,
  status,
  note: note === '' ? undefined : note,
  startedMs,
  endedMs,
})
