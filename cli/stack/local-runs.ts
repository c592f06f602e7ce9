import { createHash, randomUUID } from 'node:crypto'
import type { TemporalConnection } from '../../client/connection.ts'
import { runIdOf } from '../../client/run-id.ts'
import { listRuns, type RunSummary, summarizeRun } from '../../client/run.ts'
import { type StartRequest, startRun } from '../../client/start-run.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import type { LocalPlace } from '../command.ts'
import { noteEnded, notedOpen, noteOpen } from './local-place.ts'

export type RunAsked = Pick<StartRequest, 'runbook' | 'inputs' | 'override'>

export interface OpenRun extends RunSummary {
  /** The digest of the request that started it. */
  readonly request: string
}

/**
 * Returns the open runs of a place, and brings its notes up to date. It needs no worker. The notes count too, because
 * Temporal's lists lag behind.
 */
export async function readOpenRuns(
  connection: TemporalConnection,
  place: LocalPlace,
): Promise<readonly OpenRun[]> {
  const noted = new Map(notedOpen(place).map(({ id, request }) => [id, request]))
  const listed = await listRuns(connection, { open: true, limit: mostRuns })
  const open: OpenRun[] = []
  for (const id of new Set([...noted.keys(), ...listed.map((run) => run.id)])) {
    const run = await summarizeRun(connection, id)
    const request = noted.get(id) ?? 'another command'
    // A run that Temporal does not know may be about to start, or lie in the database of another version.
    if (run?.open === false) noteEnded(place, id)
    if (run?.open !== true) continue
    if (!noted.has(id)) noteOpen(place, id, request)
    open.push({ ...run, request })
  }
  return open
}

const mostRuns = 1000

/** True if the run takes its next step as soon as there is a worker. */
export const isWorking = ({ phase }: RunSummary): boolean => phase !== 'waiting' && phase !== 'paused'

export const digestOf = ({ runbook, inputs, override = [] }: RunAsked): string =>
  createHash('sha256')
    .update(canonicalText({ runbook, inputs, override: override.toSorted() }))
    .digest('hex')

/** Starts a run. The note comes first, so that the same command finds the run after a kill at any moment. */
export function startNoted(
  connection: TemporalConnection,
  place: LocalPlace,
  request: StartRequest,
): Promise<string> {
  const key = randomUUID()
  const id = runIdOf(request.runbook, request.cluster, key)
  noteOpen(place, id, digestOf(request))
  return startRun(connection, { ...request, key }).catch((error: unknown) => {
    noteEnded(place, id)
    throw error
  })
}
