import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { Client } from '@temporalio/client'
import type { NewEvent } from '../record/event.ts'
import { programText, runBegan, evidenceEvent, eventHeader } from '../record/from-run.ts'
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
 * worker already wrote, so the call is idempotent. Does nothing if the run is still active. Throws `StoreError` and
 * Temporal client errors.
 */
export async function collectRun(
  client: Client,
  store: Store,
  workflow: string,
  lastRunId: string,
  redactor: Redactor,
): Promise<void> {
  const run = await fetchRun(client, workflow, lastRunId)
  const history = readHistory(run.executions)
  if (history === undefined) return
  const { evidence, status, ended } = history
  const began = await beginning(store, run, history)
  const executions = await copyHistories(store, run, redactor)
  const atEnd = { run: run.key, workflow, at: iso(ended.endedMs) }
  const events: readonly NewEvent[] = [
    began,
    ...evidence.map((entry) => evidenceEvent({ id: workflow, key: run.key }, entry)),
    { ...atEnd, id: 'history.copied', name: 'history.copied', data: { status, executions } },
    { ...atEnd, id: 'run.ended', name: 'run.ended', data: ended },
  ]
  await store.append(events.map((event) => redactor.json(event)))
}

async function beginning(
  store: Store,
  { workflow, key, runbook }: FetchedRun,
  { startedMs, loaded, request }: ReadHistory,
): Promise<NewEvent> {
  if (loaded === undefined)
    return {
      ...eventHeader({ id: workflow, key }, 'run.refused', iso(startedMs)),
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

async function copyHistories(store: Store, { executions }: FetchedRun, redactor: Redactor) {
  const copies = []
  for (const { runId, events } of executions) {
    const text = redactor.known(JSON.stringify(historyJson({ events: [...events] })))
    copies.push({ runId, events: events.length, blob: await store.putBlob(await zip(text)) })
  }
  return copies
}

const iso = (ms: number): string => new Date(ms).toISOString()
