import { isUtf8 } from 'node:buffer'
import type { RecordError } from './record-error.ts'
import type { EventData, EventName, NewEvent } from '../../../audit/record/event.ts'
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

/** Records what one attempt at an action does. */
export interface Recorder {
  /** Returns a function that makes the events about one thing, such as a command. Their IDs share the next number. */
  entries(): MakeEntry
  /**
   * Records something before it is done. Resolves once the event and all earlier ones are durable. If that fails, this
   * call and all later ones throw, and the attempt must stop. `effect` means that the caller makes a change next.
   */
  intent(entry: RecordEntry, effect?: 'effect'): Promise<void>
  /** Records an outcome. If that fails, keeps it for the next write. Never throws. */
  outcome(entry: RecordEntry): Promise<void>
  /** Records what changed nothing. It goes with the next write, or after a second, because each write waits for a disk. */
  later(entry: RecordEntry): Promise<void>
  /** Records the end of the attempt, with retries. Returns the error if that fails. */
  last(entries: readonly RecordEntry[]): Promise<unknown>
  /** Notes a change that has no event. */
  touch(): void
  /** The error after which the attempt must stop. */
  readonly stopped: RecordError | undefined
  /** Aborts when `stopped` is set. */
  readonly signal: AbortSignal
}

export type MakeEntry = <Name extends EventName>(
  name: Name,
  data: EventData[Name],
  more?: { readonly host?: string; readonly blobs?: readonly Uint8Array[] },
) => RecordEntry

export interface RecordEntry {
  readonly event: NewEvent
  /** The contents of the digests in the event. */
  readonly blobs: readonly Uint8Array[]
}
