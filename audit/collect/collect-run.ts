import { iso } from '../../dsl/util/duration.ts'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { Client } from '@temporalio/client'
import type { NewEvent } from '../record/event.ts'
import { programBlob, runBegan, evidenceEvent, eventHeader } from '../record/from-run.ts'
import type { Store } from '../record/store.ts'
import { missingStepFinder } from '../verify/missing-steps.ts'
import { type FetchedRun, fetchRun, timeOf } from './fetch-run.ts'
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
  const missing = await readMissingSteps(store, run)
  const atEnd = { run: run.key, workflow, at: iso(ended.endedMs) }
  const events: readonly NewEvent[] = [
    began,
    ...evidence.map((entry) => evidenceEvent({ id: workflow, key: run.key }, entry)),
    ...(missing.length > 0 ? [incompleteEvent(run, missing.length, atEnd.at)] : []),
    { ...atEnd, id: 'history.copied', name: 'history.copied', data: { status, executions, compared: true } },
    { ...atEnd, id: 'run.ended', name: 'run.ended', data: ended },
  ]
  await store.append(events.map((event) => redactor.json(event)))
}

/**
 * Marks an active run as incomplete if the audit log lacks steps that have succeeded. Its start is not copied from the
 * history, because that could admit the run. Throws `StoreError` and Temporal client errors.
 */
export async function markIfIncomplete(client: Client, store: Store, workflow: string, runId: string) {
  const run = await fetchRun(client, workflow, runId)
  // A step that failed during an outage of the audit log is recorded when it is retried.
  const missing = (await readMissingSteps(store, run)).filter(({ status }) => status === 'done')
  const [first] = run.executions[0]?.events ?? []
  // If the run has no other events, this one's time is listed as its start.
  if (first && missing.length > 0)
    await store.append([incompleteEvent(run, missing.length, iso(timeOf(first)))])
}

/** The history must be fetched first, so that the events of all its steps have been written. */
async function readMissingSteps(store: Store, { key, executions }: FetchedRun) {
  const finder = missingStepFinder()
  for await (const { event } of store.events(key)) finder.add(event)
  return executions.flatMap(({ runId, events }) =>
    finder.missingFrom({ runId, history: historyJson({ events: [...events] }) }),
  )
}

const incompleteEvent = ({ workflow, key }: FetchedRun, missing: number, at: string): NewEvent => ({
  ...eventHeader({ id: workflow, key }, 'record.incomplete', at),
  name: 'record.incomplete',
  data: { missing },
})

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
    program: await store.putBlob(programBlob(loaded.run)),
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
