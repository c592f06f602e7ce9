import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { RecordPort } from '../../activities/engine/action/record.ts'
import { turns } from '../../activities/common/turns.ts'
import { sha256 } from '../../audit/record/chain.ts'
import type { NewEvent } from '../../audit/record/event.ts'
import { messageOf } from '../../dsl/util/text.ts'
import { tryParseJson } from '../../activities/common/as-json.ts'
import { appendToFile, makeDirectory, removeFile } from '../../disk/durable.ts'
import { isAlive } from '../../disk/process.ts'

export interface HeldBackOptions {
  readonly store: RecordPort
  /** The directory for events that could not be written to the store. Each process has its own file. */
  readonly directory: string
  /** The reason for continuing without the store. If unset, store errors are thrown. */
  readonly breakGlass?: string
  /** Logs a line when the store is bypassed and when it has caught up. */
  readonly say: (line: string) => void
  /** The retry interval while the store is down. Default 2 s. */
  readonly retryMs?: number
}

export interface HeldBackRecord extends RecordPort {
  /** Tries the store one last time. If that fails, the next worker reads the events from the file. */
  close(): Promise<void>
}

/** One line of the file. */
type Held =
  | { readonly event: NewEvent; readonly reason: string; readonly failure: string }
  /** The content in base64. */
  | { readonly blob: string }

/**
 * Opens a writer for the audit log store. With `breakGlass`, a store outage does not block runs, and events are
 * buffered in memory and in a file. When the store recovers, the writer adds a `record.bypassed` event with the reason,
 * followed by the buffered events. Events buffered by an earlier worker are written first.
 */
export async function openBufferedAuditLog(options: HeldBackOptions): Promise<HeldBackRecord> {
  const { store, directory, breakGlass, say, retryMs = 2000 } = options
  const ownFile = join(directory, `held-back.${process.pid}.jsonl`)
  let { held, files } = await leftBehind(directory)
  let isBypassed = false
  const inTurn = turns()

  const writeHeld = async (): Promise<void> => {
    if (held.length === 0) return
    for (const one of held) if ('blob' in one) await store.putBlob(Buffer.from(one.blob, 'base64'))
    for (const events of byRun(held)) await store.append(events)
    for (const file of [...files, ownFile]) removeFile(file)
    const events = held.filter((one) => 'event' in one).length
    held = []
    files = []
    isBypassed = false
    say(`The audit log is available again. Buffered events written: ${events}.`)
  }
  const hold = async (failure: unknown, more: readonly Held[]): Promise<void> => {
    if (!isBypassed)
      say(
        `BYPASSING THE AUDIT LOG: ${messageOf(failure)} New events are buffered in ${ownFile} until it is available again.`,
      )
    isBypassed = true
    held = [...held, ...more]
    try {
      makeDirectory(directory, 0o700)
      appendToFile(ownFile, more.map((one) => `${JSON.stringify(one)}\n`).join(''), { mode: 0o600 })
    } catch (error) {
      say(
        `${ownFile} cannot be written either (${messageOf(error)}). New events are buffered in memory only.`,
      )
    }
  }
  /** Performs a write. If it fails and `breakGlass` is set, buffers the lines that `instead` returns. */
  const writeOrHold = async (
    write: () => Promise<unknown>,
    instead: (reason: string, failure: string) => readonly Held[],
  ): Promise<void> => {
    try {
      // The store batches concurrent calls, so serialize only when buffered events must be written first.
      await (held.length === 0 ? write() : inTurn(() => writeHeld().then(write)))
    } catch (error) {
      if (breakGlass === undefined) throw error
      await inTurn(() => hold(error, instead(breakGlass, messageOf(error))))
    }
  }

  const timer = setInterval(() => {
    if (held.length > 0) void inTurn(writeHeld).catch(() => undefined)
  }, retryMs)
  timer.unref()
  await inTurn(writeHeld).catch((error: unknown) =>
    say(`Events buffered by an earlier worker cannot be written to the audit log yet: ${messageOf(error)}`),
  )
  return {
    append: (events) =>
      writeOrHold(
        () => store.append(events),
        (reason, failure) => events.map((event) => ({ event, reason, failure })),
      ),
    putBlob: (content) =>
      writeOrHold(
        () => store.putBlob(content),
        () => [{ blob: Buffer.from(content).toString('base64') }],
      ).then(() => sha256(content)),
    async close() {
      clearInterval(timer)
      await inTurn(writeHeld).catch(() => undefined)
    },
  }
}

/** Groups the events by run, each group preceded by an event that explains the delay. */
function byRun(held: readonly Held[]): readonly (readonly NewEvent[])[] {
  const events = held.filter((one) => 'event' in one)
  const runs = new Map<string, readonly NewEvent[]>()
  for (const { event, reason, failure } of events) {
    const { run, workflow, id, at } = event
    if (runs.has(run)) continue
    const ofRun = events.map((one) => one.event).filter((one) => one.run === run)
    const data = { reason, failure, held: ofRun.length }
    runs.set(run, [{ run, workflow, id: `bypassed/${id}`, at, name: 'record.bypassed', data }, ...ofRun])
  }
  return [...runs.values()]
}

/** Reads the files left by processes that have exited, including one that had the same PID as this process. */
async function leftBehind(directory: string) {
  const names = await readdir(directory).catch(() => [])
  const isLeft = (name: string): boolean => {
    const [, pid] = /^held-back\.(\d+)\.jsonl$/.exec(name) ?? []
    return pid !== undefined && (Number(pid) === process.pid || !isAlive(Number(pid)))
  }
  const files = names.filter(isLeft).map((name) => join(directory, name))
  const texts = await Promise.all(files.map((file) => readFile(file, 'utf8')))
  return { held: texts.flatMap((text) => text.split('\n').flatMap(heldIn)), files }
}

/** A crash can leave an incomplete last line. That event was never acknowledged, so it is skipped. */
function heldIn(line: string): Held | readonly [] {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- this module wrote the line
  return (tryParseJson(line) as Held | undefined) ?? []
}
