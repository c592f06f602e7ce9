import type { QueryName, RunEvidence } from '../workflows/contract/run-api.ts'
import { type TemporalConnection, isUnreachable } from './connection.ts'

/**
 * Queries a run, active or finished. Returns undefined if no worker responds, the run has not started, or an older
 * worker does not support the query.
 */
export async function queryRun<Result>(
  connection: TemporalConnection,
  id: string,
  name: QueryName,
  timeoutMs: number,
): Promise<Result | undefined> {
  try {
    return await connection.ask(() => connection.client.workflow.getHandle(id).query<Result>(name), timeoutMs)
  } catch (error) {
    if (isUnreachable(error) || isQueryError(error)) return undefined
    throw error
  }
}

/** The query is not registered or was rejected, or the worker failed to replay the run. The run itself is not affected. */
const isQueryError = (error: unknown): boolean =>
  error instanceof Error && /quer/i.test(`${error.name} ${error.message}`)

/** Returns the questions and decisions of a run, or undefined if no worker responds. */
export const readEvidence = (connection: TemporalConnection, id: string, timeoutMs = 3_000) =>
  queryRun<RunEvidence>(connection, id, 'evidence', timeoutMs)
