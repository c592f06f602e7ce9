import type { TemporalConnection } from '../../client/connection.ts'
import type { RunSnapshot } from '../../client/run.ts'
import { watchRun } from '../../client/watch-run.ts'
import { lineWriter } from './plain-lines.ts'
import { type Controls, liveShower } from './live.ts'
import { jsonLineWriter } from './run-lines.ts'
import type { Shower } from './shower.ts'
import type { Terminal } from './terminal.ts'

export interface FollowOptions {
  readonly terminal: Terminal
  /** Prints a line with a JSON object for each change while the run is open, instead of the view. */
  readonly json?: boolean
  /** Shows nothing. */
  readonly silent?: boolean
  /** Handles the keys on a terminal. Without it, keys have no effect. */
  readonly controls?: Controls
  /** Also returns when the run waits for a person. */
  readonly untilWaiting: boolean
  readonly signal?: AbortSignal
}

/**
 * Shows a run until it is closed or `signal` aborts, and returns its last state. Undefined if Temporal never answered.
 */
export async function follow(
  connection: TemporalConnection,
  id: string,
  options: FollowOptions,
): Promise<RunSnapshot | undefined> {
  const show = options.silent === true ? nothing : shower(options)
  let last: RunSnapshot | undefined
  try {
    const signal = options.signal === undefined ? {} : { signal: options.signal }
    const isLog = options.json !== true && !options.terminal.live
    const pace = isLog ? { everyMs: LOG_EVERY_MS } : {}
    for await (const sight of watchRun(connection, id, { ...signal, ...pace })) {
      if (sight.kind === 'seen') last = sight.run
      show.see(last, sight.kind === 'unreachable' ? sight.sinceMs : undefined)
      if (options.untilWaiting && last !== undefined && waitsForPerson(last)) break
    }
  } finally {
    show.end()
  }
  return last
}

/** Each look costs the worker and Temporal as much as a short step. A log gets the same lines from fewer looks. */
const LOG_EVERY_MS = 1000

/** Returns true if the run does not continue until a person decides. */
export function waitsForPerson({ open, status }: RunSnapshot): boolean {
  return open && (status?.view.phase === 'waiting' || status?.view.phase === 'paused')
}

const nothing: Shower = { see: () => undefined, end: () => undefined }

function shower({ terminal, json, controls }: FollowOptions): Shower {
  if (json === true) return jsonShower(terminal)
  return terminal.live ? liveShower(terminal, controls) : plainShower(terminal)
}

function jsonShower(terminal: Terminal): Shower {
  const lines = jsonLineWriter()
  return {
    see(run) {
      const line = run === undefined || !run.open ? undefined : lines(run, Date.now())
      if (line !== undefined) terminal.out(JSON.stringify(line))
    },
    end: () => undefined,
  }
}

function plainShower(terminal: Terminal): Shower {
  const lines = lineWriter()
  return {
    see(run, unreachableSinceMs) {
      const { columns } = terminal.size()
      const options = { columns: Math.max(columns, 100), colour: terminal.colour, now: Date.now() }
      const silence = unreachableSinceMs === undefined ? {} : { unreachableSinceMs }
      if (run !== undefined) lines(run, { ...options, ...silence }).forEach((line) => terminal.out(line))
    },
    end: () => undefined,
  }
}
