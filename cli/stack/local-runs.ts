import { randomUUID } from 'node:crypto'
import { sha256 } from '../../audit/record/chain.ts'
import type { TemporalConnection } from '../../client/connection.ts'
import { runIdOf } from '../../client/run-id.ts'
import { listRuns, type RunSummary, summarizeRun } from '../../client/run.ts'
import { type StartRequest, startRun } from '../../client/start-run.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import type { LocalWorkspace } from '../command.ts'
import { noteEnded, readOpenRunNotes, noteOpen } from './local-place.ts'

export type RunAsked = Pick<StartRequest, 'runbook' | 'inputs' | 'override'>

export interface OpenRun extends RunSummary {
  /** The digest of the run's start request. */
  readonly request: string
}

/**
 * Returns the active runs of a `--local` directory and updates the note files in `runs/`. Does not need a worker. Also
 * checks each run that has a note file, because Temporal's run list lags behind.
 */
export async function readLocalRuns(
  connection: TemporalConnection,
  place: LocalWorkspace,
): Promise<readonly OpenRun[]> {
  const noted = new Map(readOpenRunNotes(place).map(({ id, request }) => [id, request]))
  const listed = await listRuns(connection, { open: true, limit: mostRuns })
  const open: OpenRun[] = []
  for (const id of new Set([...noted.keys(), ...listed.map((run) => run.id)])) {
    const run = await summarizeRun(connection, id)
    const request = noted.get(id) ?? 'another command'
    // Temporal may not find the run if it is about to start, or if it is stored in another Temporal version's database.
    if (run?.open === false) noteEnded(place, id)
    if (run?.open !== true) continue
    if (!noted.has(id)) noteOpen(place, id, request)
    open.push({ ...run, request })
  }
  return open
}

const mostRuns = 1000

/** Checks whether the run will continue as soon as a worker is available. */
export const isWorking = ({ phase }: RunSummary): boolean => phase !== 'waiting' && phase !== 'paused'

export const requestDigest = ({ runbook, inputs, override = [] }: RunAsked): string =>
  sha256(canonicalText({ runbook, inputs, override: override.toSorted() }))

/** Starts a run. Writes the note file first, so that repeating a killed command always finds the run. */
export function startNoted(
  connection: TemporalConnection,
  place: LocalWorkspace,
  request: StartRequest,
): Promise<string> {
  const key = randomUUID()
  const id = runIdOf(request.runbook, request.cluster, key)
  noteOpen(place, id, requestDigest(request))
  return startRun(connection, { ...request, key }).catch((error: unknown) => {
    noteEnded(place, id)
    throw error
  })
}
