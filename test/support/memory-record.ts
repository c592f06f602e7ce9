import { createHash } from 'node:crypto'
import type { RecordPort } from '../../activities/engine/action/record.ts'
import type { EventName, NewEvent } from '../../audit/record/event.ts'

/** An in-memory audit log. A test can read it at any time and make it fail. */
export interface MemoryRecord extends RecordPort {
  readonly events: NewEvent[]
  readonly blobs: Map<string, Uint8Array>
  /** Returns the events with the given name, in order. */
  named<Name extends EventName>(name: Name): readonly Extract<NewEvent, { name: Name }>[]
  /** Called before each write. If it throws, the write fails with that error. */
  before: (events: readonly NewEvent[]) => void | Promise<void>
}

export function memoryRecord(): MemoryRecord {
  const events: NewEvent[] = []
  const blobs = new Map<string, Uint8Array>()
  const record: MemoryRecord = {
    events,
    blobs,
    before: () => undefined,
    named: <Name extends EventName>(name: Name) =>
      events.filter((event): event is Extract<NewEvent, { name: Name }> => event.name === name),
    async append(more) {
      await record.before(more)
      for (const event of more)
        if (!events.some(({ run, id }) => run === event.run && id === event.id)) events.push(event)
    },
    async putBlob(content) {
      await record.before([])
      const sha256 = createHash('sha256').update(content).digest('hex')
      blobs.set(sha256, content)
      return sha256
    },
  }
  return record
}
