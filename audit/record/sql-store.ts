import { gunzipSync, gzipSync } from 'node:zlib'
import { orElse } from '../../dsl/util/attempt.ts'
import type { Archive } from './archive.ts'
import { appendSteps, checkpointSteps } from './sql-steps.ts'
import { createGroup } from './group.ts'
import { readListings } from './listing.ts'
import { createNotes } from './notes.ts'
import { runKinds, readRunsPage, recentRuns } from './runs.ts'
import {
  damagedEntry,
  type Database,
  eventIn,
  insertStatement,
  parseStored,
  placeholders,
  type Row,
  textColumn,
  type Value,
} from './sql.ts'
import {
  type Checkpoint,
  DamagedEntry,
  type StoredCheckpoint,
  type StoredEvent,
  StoreError,
} from './store.ts'
import type { NewEvent } from './event.ts'
import { sha256 } from './chain.ts'
import { storeErrorCode } from './failure.ts'

/** Creates a store on top of either SQLite or Postgres. */
export function createSqlStore(database: Database, isSnapshot = false): Archive {
  const group = createGroup<readonly NewEvent[]>({
    perform: (calls) => {
      const events = calls.flat()
      return database.write([...new Set(events.map(({ run }) => lockOf(run)))], () => appendSteps(events))
    },
    most: MAX_CALLS_PER_BATCH,
    isItemError: isEventError,
  })
  const eventRows = (run: string, after?: number): AsyncIterable<Row> =>
    rowsInOrder(database, { select: '* from events', key: 'seq', run, after, pageSize: 200 })
  const checkpointRows = (run?: string, after?: number): AsyncIterable<Row> =>
    rowsInOrder(database, { select: '* from checkpoints', key: 'n', run, after, pageSize: 2000 })

  return {
    name: database.name,
    isShared: database.isShared,
    notes: createNotes(database),
    append: async (events) => {
      if (events.length > 0) await group.add(events)
    },
    putBlob: async (content) => {
      const digest = sha256(content)
      const found = await database.read('select 1 from blobs where sha256 = ?', [digest])
      if (found.length > 0) return digest
      const row = { sha256: digest, ...packed(content) }
      await database.write([], function* () {
        yield insertStatement('blobs', row, 'on conflict do nothing')
      })
      return digest
    },
    blob: async (digest) => {
      const [row] = await database.read('select gzip, content from blobs where sha256 = ?', [digest])
      if (row === undefined) return undefined
      const content = blobContent(row)
      if (content === undefined || sha256(content) !== digest)
        throw new DamagedEntry(`The blob ${digest} in ${database.name} does not match its digest.`)
      return content
    },
    runs: (query = {}) => readRunsPage(database, query),
    runKinds: () => runKinds(database),
    listings: () => readListings(database),
    recentRuns: (depth, cluster) => recentRuns(database, depth, cluster),
    async *events(run, after) {
      for await (const row of eventRows(run, after)) yield storedEvent(database, row)
    },
    async eventsNamed(run, names) {
      const sql = `select text, hash from events where run = ? and name in (${placeholders(names)}) order by seq`
      return (await database.read(sql, [run, ...names])).map((row) => storedEvent(database, row).event)
    },
    async *checkpoints(run, after) {
      for await (const row of checkpointRows(run, after)) yield storedCheckpoint(database, row)
    },
    addCheckpoint: (run, make) => database.write(['chain', lockOf(run)], () => checkpointSteps(run, make)),
    async *keys() {
      const select = 'run from (select run from events union select run from uses) found'
      for await (const row of rowsInOrder(database, { select, key: 'run', pageSize: 10_000 }))
        yield textColumn(row, 'run')
    },
    eventRows,
    checkpointRows,
    uses: async (run) => {
      const rows = await database.read('select sha256 from uses where run = ? order by sha256', [run])
      return rows.map((row) => textColumn(row, 'sha256'))
    },
    blobRows: (run) =>
      rowsInOrder(database, {
        select: '* from blobs',
        key: 'sha256',
        run,
        ofRun: 'sha256 in (select sha256 from uses where run = ?)',
        // A blob may be large.
        pageSize: 1,
      }),
    ...(!isSnapshot && { snapshot: async () => createSqlStore(await database.snapshot(), true) }),
    close: async () => {
      await group.idle()
      await database.close()
    },
  }
}

/** Limits the batch size, so that the first caller in a batch does not wait too long. */
const MAX_CALLS_PER_BATCH = 256

/** Checks whether an error was caused by an event that failed validation, a database constraint or a size limit. */
function isEventError(error: unknown): boolean {
  if (!(error instanceof StoreError)) return false
  return (
    error.cause === undefined ||
    /^(SQLITE_CONSTRAINT|SQLITE_TOOBIG|2[23]|54)/.test(storeErrorCode(error.cause))
  )
}

function lockOf(run: string): string {
  return `run ${run}`
}

interface Selection {
  /** The columns and table to select from. */
  readonly select: string
  /** The unique column that orders the rows. */
  readonly key: string
  /** Reads only the rows of this run. */
  readonly run?: string | undefined
  /** The SQL condition that selects the run's rows. */
  readonly ofRun?: string
  /** Reads only the rows with a greater key. */
  readonly after?: Value | undefined
  readonly pageSize: number
}

/** Reads rows one page at a time, to avoid loading them all into memory or holding a lock throughout. */
async function* rowsInOrder(database: Database, selection: Selection): AsyncGenerator<Row> {
  const { select, key, run, ofRun = 'run = ?', pageSize } = selection
  let { after } = selection
  for (;;) {
    const conditions = [...(run === undefined ? [] : [ofRun]), ...(after === undefined ? [] : [`${key} > ?`])]
    const where = conditions.length === 0 ? '' : `where ${conditions.join(' and ')}`
    const values = [run, after].filter((value) => value !== undefined)
    const rows = await database.read(`select ${select} ${where} order by ${key} limit ?`, [
      ...values,
      pageSize,
    ])
    yield* rows
    const last = rows.at(-1)
    if (last === undefined || rows.length < pageSize) return
    after = last[key]
  }
}

function storedEvent({ name }: Database, row: Row): StoredEvent {
  const stored = textColumn(row, 'text')
  const event = eventIn(stored)
  if (event === undefined) throw damagedEntry(name)
  return { event, text: stored, hash: textColumn(row, 'hash') }
}

function storedCheckpoint({ name }: Database, row: Row): StoredCheckpoint {
  const stored = textColumn(row, 'text')
  return {
    checkpoint: parseStored<Checkpoint>(name, stored),
    text: stored,
    hash: textColumn(row, 'hash'),
    signature: textColumn(row, 'signature'),
    publicKey: textColumn(row, 'public_key'),
  }
}

function packed(content: Uint8Array): Row {
  const small = gzipSync(content)
  return small.length < content.length
    ? { gzip: 1, content: small }
    : { gzip: 0, content: Buffer.from(content) }
}

/** Returns the uncompressed content of a `blobs` row, or undefined if it cannot be decompressed. */
export function blobContent(row: Row): Uint8Array | undefined {
  const { gzip, content } = row
  if (!ArrayBuffer.isView(content)) return undefined
  if (gzip === 0) return content
  return orElse(() => gunzipSync(content, { maxOutputLength: MAX_BLOB_BYTES }))
}

/** Far above the largest blob: Temporal limits a history to 50 MB. */
const MAX_BLOB_BYTES = 1024 ** 3
