import { join } from 'node:path'
import type { RecordPort } from '../../activities/engine/action/record.ts'
import type { Archive } from '../../audit/record/archive.ts'
import { prepareAgainMessage } from '../../audit/record/notes.ts'
import { durationText } from '../../dsl/util/duration.ts'
import { isPostgres, openStore } from '../../audit/record/open.ts'
import { keepPublicKey } from '../../audit/verify/installed-keys.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { openRecordKey } from '../../audit/verify/record-key.ts'
import type { SealKey } from '../../audit/verify/seal-key.ts'
import type { Configuration } from '../settings/configuration.ts'
import { openBufferedAuditLog } from './held-back.ts'
import { answered } from './answered.ts'
import { outlastOutage } from '../../activities/engine/execute/outage.ts'
import { auditWaitMs } from '../../dsl/util/outage.ts'

export type OpenRecord = Awaited<ReturnType<typeof openRecord>>

/**
 * Opens a worker's audit log. Throws `StoreError` on failure. With `breakGlass`, the audit log and its signing key are
 * opened lazily, once they are available.
 */
export async function openRecord(
  { audit, auditKey, stateDirectory, breakGlass }: Configuration,
  say: (line: string) => void,
  measured: (store: RecordPort) => RecordPort = (store) => store,
) {
  let open: Promise<Archive> | undefined
  const archive = (): Promise<Archive> =>
    (open ??= openStore(audit).catch((error: unknown) => {
      open = undefined
      throw error
    }))
  const closeStore = async (): Promise<void> => (await open?.catch(() => undefined))?.close()
  let sealKey: SealKey | undefined
  const key = async (): Promise<SealKey> => {
    if (sealKey) return sealKey
    const opened = await openRecordKey(await archive(), auditKey, say)
    // The worker's state directory may be read-only, and the key itself is enough until it is replaced.
    orElse(() => keepPublicKey(join(stateDirectory, 'audit'), opened))
    return (sealKey = opened)
  }
  try {
    if (breakGlass === undefined) {
      await awaitServer(audit, archive, say)
      await key()
      const { notes, name } = await archive()
      if (!(await notes.isReady()))
        say(`${prepareAgainMessage(name)} Until then, a run updates the inventory only on its own worker.`)
    }
  } catch (error) {
    await closeStore()
    throw error
  }
  const buffered = await openBufferedAuditLog({
    store: measured({
      append: (events) => answered(archive().then((store) => store.append(events))),
      putBlob: (content) => answered(archive().then((store) => store.putBlob(content))),
    }),
    directory: join(stateDirectory, 'audit'),
    ...(breakGlass !== undefined && { breakGlass }),
    say,
  })
  const port: RecordPort = buffered
  return {
    /** Receives events from activities. */
    port,
    /** Returns the store. Throws `StoreError` while it cannot be opened. */
    archive,
    /** Returns the audit log's signing key. Throws `StoreError`. */
    key,
    async close() {
      await buffered.close()
      await closeStore()
    },
  }
}

/** Waits for a Postgres server that is down, so that a worker that restarts during an outage resumes its runs. */
async function awaitServer(place: string, open: () => Promise<Archive>, say: (line: string) => void) {
  if (!isPostgres(place)) return
  let isSaid = false
  await outlastOutage(open, {
    waitMs: auditWaitMs,
    signal: new AbortController().signal,
    onProgress: ({ auditOutage }) => {
      if (!isSaid) say(`Waiting up to ${durationText(auditWaitMs)} for the audit log. ${auditOutage}`)
      isSaid = true
    },
  })
}
