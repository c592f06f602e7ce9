import { join } from 'node:path'
import type { AuditEvent, EventName } from '../../audit/record/event.ts'
import { openSqliteStore } from '../../audit/record/sqlite.ts'
import type { World } from './world.ts'

/** Returns the path of the audit log that a world's worker writes. */
export const recordOf = ({ environment }: Pick<World, 'environment'>) => ({
  place: join(environment['QUORATE_STATE'] ?? '', 'audit', 'record.db'),
})

/** Returns a run's events that are in the audit log so far. `workflow` is its workflow ID. */
export async function recordedEvents(
  { place }: { readonly place: string },
  workflow: string,
): Promise<readonly AuditEvent[]> {
  const store = openSqliteStore(place, { readOnly: true })
  try {
    const { runs } = await store.runs({ text: workflow })
    const events: AuditEvent[] = []
    for (const { run } of runs.filter((row) => row.workflow === workflow))
      for await (const { event } of store.events(run)) events.push(event)
    return events
  } finally {
    await store.close()
  }
}

export const ofName = <Name extends EventName>(
  events: readonly AuditEvent[],
  name: Name,
): readonly Extract<AuditEvent, { name: Name }>[] =>
  events.filter((event): event is Extract<AuditEvent, { name: Name }> => event.name === name)
