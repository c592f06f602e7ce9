// A gate polls inside a single activity. Polling from the workflow would add 150 events to the history every ten
// seconds and would be too slow to detect a brief failure.
import { setTimeout as sleep } from 'node:timers/promises'
import { membersIn } from '../../../dsl/inventory/member-status.ts'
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

/** Polls a gate until its condition is met. On timeout, throws an `ActionError` with the last problems observed. */
export function pollGate(gate: GateCall, { look, signal, onProgress }: Polling): Promise<Json> {
  let latest: Pick<Progress, 'members' | 'atMs'> = {}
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
    closed: (message) => new ActionError(message),
    pause: async (ms) => {
      await sleep(ms, undefined, { signal }).catch(() => undefined)
      signal.throwIfAborted()
    },
  })
}

const passing = (error: unknown): error is Error =>
  error instanceof ActionError || error instanceof UnknownOutcomeError
