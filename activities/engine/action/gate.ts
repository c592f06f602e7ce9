// A gate polls inside a single activity. Polling from the workflow would add 150 events to the history every ten
// seconds and would be too slow to detect a brief failure.
import { setTimeout as sleep } from 'node:timers/promises'
import { type ClusterStatus, membersIn } from '../../../dsl/inventory/member-status.ts'
import { poll } from '../../../dsl/expression/poll.ts'
import type { Json } from '../../../dsl/program/program.ts'
import type { GateCall } from '../../../workflows/contract/ports.ts'
import type { Progress } from './action.ts'
import { ActionError, UnknownOutcomeError } from '../../common/failure.ts'

interface Polling {
  /** Runs the action once, with a timeout. */
  readonly look: (ms: number) => Promise<Json>
  readonly signal: AbortSignal
  readonly onProgress: (progress: Progress) => void
}

/** Thrown when a gate times out. */
export class GateTimeout extends ActionError {
  /** The members as the gate last saw them. */
  readonly sight: ClusterStatus | undefined

  constructor(message: string, sight: ClusterStatus | undefined) {
    super(message)
    this.sight = sight
  }
}

/** Polls a gate until its condition is met. On timeout, throws a `GateTimeout` with the last problems observed. */
export function pollGate(gate: GateCall, { look, signal, onProgress }: Polling): Promise<Json> {
  let latest: ClusterStatus | undefined
  return poll(gate, {
    async look(ms) {
      const output = await look(ms)
      const members = membersIn(output)
      if (members) latest = { members, atMs: Date.now() }
      return output
    },
    now: () => Date.now(),
    passing,
    onProgress: (text, holds) => onProgress({ text, ...(holds && { holds }), ...latest }),
    closed: (message) => new GateTimeout(message, latest),
    pause: async (ms) => {
      await sleep(ms, undefined, { signal }).catch(() => undefined)
      signal.throwIfAborted()
    },
  })
}

const passing = (error: unknown): error is Error =>
  error instanceof ActionError || error instanceof UnknownOutcomeError
