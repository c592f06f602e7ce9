import { join } from 'node:path'
import type { RecordPort } from '../activities/engine/action/record.ts'
import type { Archive } from '../audit/record/archive.ts'
import { openStore } from '../audit/record/open.ts'
import type { Configuration } from './configuration.ts'
import { findHeldBack } from './held-back.ts'

export interface OpenRecord {
  /** Receives the events of activities. */
  readonly port: RecordPort
  /** Returns the store. Throws `StoreError` while it cannot be opened. */
  archive(): Promise<Archive>
  close(): Promise<void>
}

/**
 * Opens the record of a worker. Throws `StoreError` when that fails. With `breakGlass`, the record is opened later, as
 * soon as that works.
 */
export async function openRecord(
  { audit, stateDirectory, breakGlass }: Configuration,
  say: (line: string) => void,
  measured: (store: RecordPort) => RecordPort = (store) => store,
): Promise<OpenRecord> {
  let open: Archive | undefined
  const archive = async (): Promise<Archive> => (open ??= await openStore(audit))
  if (breakGlass === undefined) await archive()
  const port = await findHeldBack({
    store: measured({
      append: async (events) => (await archive()).append(events),
      putBlob: async (content) => (await archive()).putBlob(content),
    }),
    directory: join(stateDirectory, 'audit'),
    ...(breakGlass !== undefined && { breakGlass }),
    say,
  })
  return {
    port,
    archive,
    async close() {
      await port.close()
      await open?.close()
    },
  }
}
