import { isUtf8 } from 'node:buffer'
import type { NewEvent } from '../../../audit/record/event.ts'
import { secrets } from '../../common/redact/secrets.ts'

/** Stores what a run does, before and after it does it. */
export interface RecordPort {
  /**
   * Resolves once all events are durable, in this order. An event that already exists stays as it is. Throws if the
   * events may not be durable; the caller may then repeat the call.
   */
  append(events: readonly NewEvent[]): Promise<void>
  /** Stores a blob and returns its SHA-256 in hex. Throws as `append` does. */
  putBlob(content: Uint8Array): Promise<string>
}

/** Discards everything. For reads outside of a run. */
export const unrecorded: RecordPort = {
  append: async () => undefined,
  putBlob: async () => '',
}

/** Returns a record that redacts secrets and then writes to the given one. */
export function redactedRecord(record: RecordPort): RecordPort {
  return {
    append: (events) =>
      record.append(
        events.map((event) => {
          const { run, workflow, at, name } = event
          return Object.assign(secrets.json(event, 'keys'), { run, workflow, at, name })
        }),
      ),
    putBlob: (content) =>
      record.putBlob(isUtf8(content) ? Buffer.from(secrets.known(Buffer.from(content).toString())) : content),
  }
}
