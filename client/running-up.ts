import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isAlive } from '../disk/process.ts'
import { orElse } from '../dsl/util/attempt.ts'
import { recordOf } from '../dsl/util/json.ts'

/** How to reach the servers of a running `quorate up`, which announces them in `up.json` in its home directory. */
export interface RunningUp {
  readonly pid: number
  readonly startedTicks?: string
  readonly address: string
  readonly namespace: string
  /** The worker's state directory. */
  readonly state: string
}

export const upFile = (home: string): string => join(home, 'up.json')

/** Returns the running `quorate up`, or undefined if there is none. Ignores a file left behind by a killed process. */
export function readRunningUp(home: string): RunningUp | undefined {
  const up: unknown = orElse(() => JSON.parse(readFileSync(upFile(home), 'utf8')))
  return isRunningUp(up) && isAlive(up.pid, up.startedTicks) ? up : undefined
}

/** Returns `up`, unless TEMPORAL_ADDRESS points to a different Temporal server. */
export const unlessElsewhere = <Up extends RunningUp>(
  up: Up | undefined,
  { TEMPORAL_ADDRESS: address }: NodeJS.ProcessEnv,
): Up | undefined => (!address || address === up?.address ? up : undefined)

function isRunningUp(value: unknown): value is RunningUp {
  const { pid, address, namespace, state } = recordOf(value)
  return typeof pid === 'number' && [address, namespace, state].every((text) => typeof text === 'string')
}
