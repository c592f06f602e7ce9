import { setTimeout as sleep } from 'node:timers/promises'
import { type RunRow, StoreError } from '../audit/record/store.ts'
import type { RunSnapshot } from '../client/run.ts'
import { chatTargetOf } from '../dsl/policy/chat-policy.ts'
import type { Visit } from './visit.ts'

/** Finds a run in the audit log. Only those who can read its events there get it. */
export async function findVisibleRun({ store, may }: Visit, name: string): Promise<RunRow | undefined> {
  const [row] = (await store.runs({ run: name, limit: 1 })).runs
  const { runbook, cluster } = row?.began ?? {}
  return runbook !== undefined && may('look', chatTargetOf({ runbook, cluster })) ? row : undefined
}

/**
 * Reads a part of a run's page from the audit log. Returns undefined if the log has no such run. A slow log must not
 * hide the run's question, so the part is `unknown` after two seconds.
 */
export function readWithin<Part>(
  visit: Visit,
  { id, status }: RunSnapshot,
  read: (row: RunRow) => Promise<Part>,
): Promise<Part | 'unknown' | undefined> {
  const reading = findVisibleRun(visit, status?.run.key ?? id)
    .then((row) => row && read(row))
    .catch((error: unknown) => (error instanceof StoreError ? ('unknown' as const) : Promise.reject(error)))
  return Promise.race([reading, sleep(2000, 'unknown' as const, { ref: false })])
}
