import { commandLine } from './lines.ts'
import type { Call, DecisionReport, Report, StepReport, Try } from './model.ts'
import { scaleOf, type Stretch } from './scale.ts'
import { succeeded } from './attempts.ts'

export interface Bar extends Stretch {
  /** `waiting` is the wait for a decision. Other bars are attempts of a step, commands or etcd calls. */
  readonly status: Try['status'] | 'waiting'
  readonly effect?: string | undefined
  readonly label: string
}

export type Timeline = ReturnType<typeof timelineOf>

/** Lays out a lane for the steps, for each host and for the decisions. Bars that overlap in time go in separate rows. */
export function timelineOf({ answer, steps, decisions }: Report) {
  const bars = { steps: steps.flatMap(stepBars), calls: callBars(steps) }
  const waits = decisions.flatMap((one) => waitBars(one, answer.endedMs))
  const all = [...bars.steps, ...[...bars.calls.values()].flat()]
  const ends = [...all, ...waits].flatMap(({ fromMs, toMs }) => [fromMs, toMs])
  const whole = {
    fromMs: ends.reduce((least, ms) => Math.min(least, ms), answer.startedMs),
    toMs: ends.reduce((most, ms) => Math.max(most, ms), answer.endedMs),
  }
  const hosts = [...bars.calls.keys()].toSorted(byName.compare)
  return {
    whole,
    scale: scaleOf(whole, all),
    lanes: [
      { name: 'steps', rows: rowsOf(bars.steps) },
      ...hosts.map((name) => ({ name, rows: rowsOf(bars.calls.get(name) ?? []) })),
      { name: 'decisions', rows: rowsOf(waits) },
    ].filter(({ rows }) => rows.length > 0),
  }
}

const byName = new Intl.Collator('en', { numeric: true })

const stepBars = ({ step, summary, action, effect, tries }: StepReport): readonly Bar[] =>
  tries.map(({ startedMs, endedMs, status }) => ({
    fromMs: startedMs,
    toMs: endedMs ?? startedMs,
    status,
    label: summary ?? `${step}: ${action}`,
    effect,
  }))

/** In a successful attempt, a failed call is an expected result, such as "no such file". */
const statusOf = (call: Call, tried: Try['status']): Bar['status'] =>
  call.status === 'failed' && succeeded(tried) ? 'done' : call.status

/** Groups the calls by host. A call without an outcome lasts until the end of its attempt. */
function callBars(steps: readonly StepReport[]): ReadonlyMap<string, readonly Bar[]> {
  const lanes = new Map<string, Bar[]>()
  for (const { step, effect, tries } of steps) {
    for (const [at, { endedMs, status, calls }] of tries.entries()) {
      const tryEndMs = endedMs ?? tries[at + 1]?.startedMs
      for (const call of calls) {
        if (call.host === undefined) continue
        const lane = lanes.get(call.host) ?? []
        lanes.set(call.host, lane)
        lane.push({
          status: statusOf(call, status),
          fromMs: call.startedMs,
          toMs: call.endedMs ?? tryEndMs ?? call.startedMs,
          label: `${step}: ${commandLine(call)}`,
          effect,
        })
      }
    }
  }
  return lanes
}

function waitBars(
  { askedMs, settledMs, what, step, summary }: DecisionReport,
  endedMs: number,
): readonly Bar[] {
  if (askedMs === undefined) return []
  const label = `${what === 'approval' || what === 'manual' || what === 'value' ? what : 'decision'}: ${summary ?? step ?? ''}`
  return [{ status: 'waiting', fromMs: askedMs, toMs: settledMs ?? endedMs, label }]
}

const maxRows = 6

/** Puts each bar into the first free row. When all rows are taken, bars overlap in the last one. */
function rowsOf(bars: readonly Bar[]): readonly (readonly Bar[])[] {
  const rows: Bar[][] = []
  for (const bar of bars.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const free = rows.find((row) => (row.at(-1)?.toMs ?? 0) <= bar.fromMs)
    if (free !== undefined) free.push(bar)
    else if (rows.length < maxRows) rows.push([bar])
    else rows.at(-1)?.push(bar)
  }
  return rows
}
