import { isUtf8 } from 'node:buffer'
import type { EventData, EventName, NewEvent } from '../../../audit/record/event.ts'
import { secrets } from '../../common/redact/secrets.ts'
import { messageOf } from '../../../dsl/util/text.ts'

/** The audit log, which records each operation of a run before and after it happens. */
export interface RecordPort {
  /**
   * Resolves once all events are durably stored, in order. Existing events are left unchanged. Throws if the events may
   * not have been stored; the caller can then retry.
   */
  append(events: readonly NewEvent[]): Promise<void>
  /** Stores a blob and returns its hex-encoded SHA-256. Throws in the same cases as `append`. */
  putBlob(content: Uint8Array): Promise<string>
}

/** Discards everything. Used for reads outside a run. */
export const unrecorded: RecordPort = {
  append: async () => undefined,
  putBlob: async () => '',
}

/** Wraps an audit log so that secrets are redacted before they are written. */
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

/** Records what an attempt at an action does, until it ends or is interrupted by a failed write. */
export interface Recorder {
  /**
   * Returns a factory for the events about one operation, such as a command. The IDs of these events share one sequence
   * number.
   */
  entries(): MakeEntry
  /**
   * Records an operation before it is performed. Resolves once this event and all earlier ones are durable. If the
   * write fails, this call and all later ones throw, and the attempt must stop. `effect` means that a change follows.
   */
  intent(entry: RecordEntry, effect?: 'effect'): Promise<void>
  /** Records an outcome. If the write fails, queues the entry for the next write. Never throws. */
  outcome(entry: RecordEntry): Promise<void>
  /**
   * Records a read-only operation. The entry is flushed with the next write or after a second, because every write
   * waits for the disk.
   */
  later(entry: RecordEntry): Promise<void>
  /** Marks the attempt as having made a change that is not recorded as an event. Throws if the attempt must stop. */
  touch(): void
  /** The error that requires the attempt to stop, if any. */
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
  /** The content that the digests in the event refer to. */
  readonly blobs: readonly Uint8Array[]
}

/** Thrown when the audit log cannot be written. The attempt must then stop. */
export class RecordError extends Error {
  override readonly name = 'RecordError'

  constructor(cause: unknown) {
    super(`The audit log cannot be written: ${whyOf(cause)}`, { cause })
  }
}

/** Returns an error's message without the trailing period, for use inside a sentence. */
export const whyOf = (cause: unknown): string => messageOf(cause).trim().replace(/\.$/, '')
