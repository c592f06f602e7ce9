import type { RunValues } from '../workflows/contract/run-api.ts'
import type { TemporalConnection } from './connection.ts'
import { NoSuchRun, Rejected, Unreachable, unlessNotFound } from './errors.ts'
import { queryRun } from './query.ts'

/** A worker may have to replay the whole history first. */
const replayMs = 10_000

/**
 * Reads what an expression in a run can see. `id` is a whole run ID; see `findRun`. Throws `NoSuchRun` if Temporal does
 * not have the run, `Unreachable` if no worker responds, and `Rejected` if the run has reached no step.
 */
export async function readRunValues(
  connection: TemporalConnection,
  id: string,
  timeoutMs = replayMs,
): Promise<RunValues> {
  const asking = queryRun<RunValues | null>(connection, id, 'values', timeoutMs)
  const answer = await unlessNotFound(asking.then((values) => ({ values })))
  if (answer === undefined)
    throw new NoSuchRun(`Run "${id}" not found in Temporal, which keeps its values. See \`quorate runs\`.`)
  if (answer.values === undefined)
    throw new Unreachable(`No worker reported the values of run "${id}". Check the workers: quorate doctor`)
  if (answer.values === null)
    throw new Rejected(
      `Run "${id}" has no values: it has not reached a step of a runbook. See \`quorate show ${id}\`.`,
    )
  return answer.values
}
