import type { TemporalConnection } from '../../client/connection.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { watchRun } from '../../client/watch-run.ts'
import type { RecentOutput } from '../recent-output.ts'
import { lineWriter } from './plain-lines.ts'
import { type Controls, liveRenderer, type RunRenderer } from './live.ts'
import { jsonLineWriter } from './run-lines.ts'
import type { Terminal } from './terminal.ts'

export interface FollowOptions {
  readonly terminal: Terminal
  /** Instead of the view, prints one line of JSON for each change while the run is active. */
  readonly json?: boolean
  /** Shows every step and every output. */
  readonly verbose?: boolean
  /** Leaves earlier steps out of a log. */
  readonly sinceMs?: number | undefined
  /** Shows nothing. */
  readonly silent?: boolean
  /** Handlers for keypresses in a terminal. If omitted, keys have no effect. */
  readonly controls?: Controls
  /** The source of the lines that a terminal shows below the steps. */
  readonly output?: RecentOutput
  /** Also returns when the run is waiting for a decision. */
  readonly untilWaiting: boolean
  /** Also returns when the run is waiting for its time. */
  readonly untilScheduled?: boolean
  readonly signal: AbortSignal
}

/**
 * Follows a run until it finishes or `signal` aborts. Returns its last state, or undefined if Temporal never responded.
 */
export async function follow(
  connection: TemporalConnection,
  id: string,
  options: FollowOptions,
): Promise<RunSnapshot | undefined> {
  const show = options.silent === true ? undefined : rendererFor(options)
  let last: RunSnapshot | undefined
  try {
    const isLog = options.json !== true && !options.terminal.live
    const pace = isLog ? { everyMs: LOG_EVERY_MS } : {}
    for await (const sight of watchRun(connection, id, { signal: options.signal, ...pace })) {
      if (sight.kind === 'seen') last = sight.run
      if (last?.open === false) await show?.catchUp?.(last)
      show?.see(last, sight.kind === 'unreachable' ? sight.sinceMs : undefined)
      if (options.untilWaiting && last !== undefined && waitsForPerson(last)) break
      if (options.untilScheduled && last?.status?.view.phase === 'scheduled') break
    }
  } finally {
    show?.end?.()
  }
  return last
}

/**
 * The poll interval for log output. Each poll costs as much as a short step. Polling faster would not print more lines.
 */
const LOG_EVERY_MS = 1000

/** Returns true if the run cannot continue until a user makes a decision. */
export function waitsForPerson({ open, status }: RunSnapshot): boolean {
  return open && (status?.view.phase === 'waiting' || status?.view.phase === 'paused')
}

function rendererFor({ terminal, json, controls, output, verbose, sinceMs }: FollowOptions): RunRenderer {
  if (json === true) return jsonRenderer(terminal)
  return terminal.live
    ? liveRenderer(terminal, controls, output, verbose)
    : logRenderer(terminal, verbose, sinceMs)
}

function jsonRenderer(terminal: Terminal): RunRenderer {
  const lines = jsonLineWriter()
  return {
    see(run) {
      const line = run?.open ? lines(run, Date.now()) : undefined
      if (line !== undefined) terminal.out(JSON.stringify(line))
    },
  }
}

function logRenderer(terminal: Terminal, verbose?: boolean, sinceMs?: number): RunRenderer {
  const lines = lineWriter(sinceMs)
  return {
    see(run, unreachableSinceMs) {
      const columns = Math.max(terminal.size().columns, 100)
      const options = { columns, colour: terminal.colour, now: Date.now(), unreachableSinceMs, verbose }
      if (run !== undefined) lines(run, options).forEach((line) => terminal.out(line))
    },
  }
}
