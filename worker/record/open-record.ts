import { join } from 'node:path'
import type { RecordPort } from '../../activities/engine/action/record.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { prepareAgain } from '../../audit/record/notes.ts'
import { openStore } from '../../audit/record/open.ts'
import { openRecordKey } from '../../audit/verify/record-key.ts'
import type { SealKey } from '../../audit/verify/seal-key.ts'
import type { Configuration } from '../settings/configuration.ts'
import { findHeldBack } from './held-back.ts'

export interface OpenRecord {
  /** Receives the events of activities. */
  readonly port: RecordPort
  /** Returns the store. Throws `StoreError` while it cannot be opened. */
  archive(): Promise<Archive>
  /** Returns the key that seals the record. Throws `StoreError`. */
  key(): Promise<SealKey>
  close(): Promise<void>
}

/**
 * Opens the record of a worker. Throws `StoreError` when that fails. With `breakGlass`, the record and its key are opened
 * later, as soon as that works.
 */
export async function openRecord(
  { audit, auditKey, stateDirectory, breakGlass }: Configuration,
  say: (line: string) => void,
  measured: (store: RecordPort) => RecordPort = (store) => store,
): Promise<OpenRecord> {
  let open: Promise<Archive> | undefined
  const archive = (): Promise<Archive> =>
    (open ??= openStore(audit).catch((error: unknown) => {
      open = undefined
      throw error
    }))
  const closeStore = async (): Promise<void> => (await open?.catch(() => undefined))?.close()
  let sealKey: SealKey | undefined
  const key = async (): Promise<SealKey> => (sealKey ??= await openRecordKey(await archive(), auditKey, say))
  try {
    if (breakGlass === undefined) {
      await key()
      const { notes, name } = await archive()
      if (!(await notes.isReady()))
        say(`${prepareAgain(name)} Until then, a run changes only the inventory of its own worker.`)
    }
  } catch (error) {
    await closeStore()
    throw error
  }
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
    key,
    async close() {
      await port.close()
      await closeStore()
    },
  }
}
