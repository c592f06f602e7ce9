import type { RunEvidence } from '../workflows/contract/run-api.ts'
import type { TemporalConnection } from './connection.ts'
import { queryRun } from './query.ts'

/** Returns the questions and decisions of a run, or undefined if no worker responds. */
export const readEvidence = (connection: TemporalConnection, id: string): Promise<RunEvidence | undefined> =>
  queryRun<RunEvidence>(connection, id, 'evidence', 3_000)
