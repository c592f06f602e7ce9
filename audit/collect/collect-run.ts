import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { Client } from '@temporalio/client'
import type { NewEvent } from '../record/event.ts'
import { programText, runBegan, evidenceEvent } from '../record/from-run.ts'
import type { Store } from '../record/store.ts'
import { type FetchedRun, fetchRun } from './fetch-run.ts'
import { historyJson } from './history-json.ts'
import { type ReadHistory, readHistory } from './read-history.ts'

/** Removes secrets that Temporal's history may contain. */
export interface Redactor {
  json<Value extends object>(value: Value): Value
  /** Replaces known secrets in a string. */
  known(text: string): string
}

/**
 * Records Temporal's data about a closed run: its start, decisions, end and histories. The store skips events that the
 * worker already wrote, so the call is idempotent. Returns the run's key, or undefined if the run is still active.
 * Throws `StoreError` and Temporal client errors.
 */
export async function collectRun(
  client: Client,
  store: Store,
  workflow: string,
  lastRunId: string,
  redactor: Redactor,
): Promise<string | undefined> {
  const run = await fetchRun(client, workflow, lastRunId)
  const history = readHistory(run.executions)
  if (history === undefined) return undefined
  const whose = { id: workflow, key: run.key }
  const events = [
    await beginning(store, run, history),
    ...history.evidence.map((entry) => evidenceEvent(whose, entry)),
    await copied(store, run, history, redactor),
    ended(run, history),
  ]
  await store.append(events.map((event) => redactor.json(event)))
  return run.key
}

async function beginning(
  store: Store,
  { workflow, key, runbook }: FetchedRun,
  { startedMs, loaded, request }: ReadHistory,
): Promise<NewEvent> {
  if (loaded === undefined)
    return {
      run: key,
      workflow,
      id: 'run.refused',
      at: iso(startedMs),
      name: 'run.refused',
      data: { runbook, ...request },
    }
  // Drop the signer: anyone who can act as a worker can forge a history, so only the worker's own event can mark a name
  // as verified.
  const { signer: _signer, ...run } = loaded.run
  return runBegan({
    whose: { id: workflow, key },
    loaded: run,
    program: await store.putBlob(programText(loaded.run)),
    at: iso(loaded.atMs),
    reason: request.reason,
  })
}

const zip = promisify(gzip)

async function copied(
  store: Store,
  { workflow, key, executions }: FetchedRun,
  { status, ended: { endedMs } }: ReadHistory,
  redactor: Redactor,
): Promise<NewEvent> {
  const copies = []
  for (const { runId, events } of executions) {
    const text = redactor.known(JSON.stringify(historyJson({ events: [...events] })))
    copies.push({ runId, events: events.length, blob: await store.putBlob(await zip(text)) })
  }
  return {
    run: key,
    workflow,
    id: 'history.copied',
    at: iso(endedMs),
    name: 'history.copied',
    data: { status, executions: copies },
  }
}

function ended({ workflow, key }: FetchedRun, { ended: data }: ReadHistory): NewEvent {
  return { run: key, workflow, id: 'run.ended', at: iso(data.endedMs), name: 'run.ended', data }
}

const iso = (ms: number): string => new Date(ms).toISOString()
