import { closeSync, openSync } from 'node:fs'
import { dirname } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { DatabaseSync, enhance, type StatementSyncInstance } from '@photostructure/sqlite'
import { orElse } from '../../dsl/util/attempt.ts'
import { capitalized } from '../../dsl/util/text.ts'
import type { Archive } from './archive.ts'
import { type AdviceByCode, storeErrorCode, storeError } from './failure.ts'
import type { Database, Row, Steps, Value } from './sql.ts'
import { createSqlStore } from './sql-store.ts'
import { applicationId, notesSchema, schema, schemaVersion } from './sqlite-schema.ts'
import { StoreError } from './store.ts'
import { makeDirectory } from '../../disk/durable.ts'

/**
 * Opens the audit log in a SQLite file, which processes on one machine can share. Creates the file and its directory
 * with owner-only permissions if they do not exist. With `readOnly`, nothing is created or written. Throws
 * `StoreError`.
 */
export function openSqliteStore(path: string, { readOnly = false, busyMs = BUSY_MS } = {}): Archive {
  const name = `the audit log in ${path}`
  return translated(name, () => {
    if (!readOnly) makeFile(path)
    const connection = connect(path, readOnly)
    try {
      prepare(connection, name, readOnly)
    } catch (error) {
      connection.close()
      throw error
    }
    // Longer waits must not block this process: see `retryWhileBusy`.
    connection.pragma(`busy_timeout = ${BLOCKING_MS}`)
    return createSqlStore(sqliteDatabase(connection, { path, name, busyMs, readOnly }))
  })
}

type Connection = ReturnType<typeof connect>

const connect = (path: string, readOnly: boolean) =>
  enhance(new DatabaseSync(path, { readOnly, timeout: BUSY_MS }))

/** How long a writer waits for another process. A transaction takes milliseconds. */
const BUSY_MS = 10_000
/** How long each attempt may block the whole process. */
const BLOCKING_MS = 50
const PAUSE_MS = 50

function makeFile(path: string): void {
  makeDirectory(dirname(path), 0o700)
  closeSync(openSync(path, 'a', 0o600))
}

function prepare(connection: Connection, name: string, readOnly: boolean): void {
  connection.pragma('trusted_schema = off')
  connection.pragma('foreign_keys = on')
  if (!readOnly) {
    // The journal mode is persisted in the file, so first make sure that the file is not another application's.
    if (hasTables(connection)) checkVersion(connection, name)
    connection.pragma('journal_mode = wal')
    connection.pragma('synchronous = full')
    // Removed runs must not survive in the file's free pages.
    connection.pragma('secure_delete = on')
    connection.transaction(() => makeSchema(connection)).immediate()
  }
  checkVersion(connection, name)
}

function checkVersion(connection: Connection, name: string): void {
  if (connection.pragma('application_id', { simple: true }) !== applicationId)
    throw new StoreError(
      `${capitalized(name)} is a SQLite file that belongs to another application. Choose a different path.`,
    )
  const version = connection.pragma('user_version', { simple: true })
  if (version !== schemaVersion)
    throw new StoreError(
      `${capitalized(name)} has schema version ${String(version)}, but this version of Quorate supports schema version ${schemaVersion}. Use the version of Quorate that wrote it, or a newer one.`,
    )
}

const hasTables = (connection: Connection): boolean =>
  connection.prepare('select 1 from sqlite_master').get() !== undefined

function makeSchema(connection: Connection): void {
  if (!hasTables(connection)) {
    connection.exec(schema)
    connection.pragma(`application_id = ${applicationId}`)
    connection.pragma(`user_version = ${schemaVersion}`)
  }
  connection.exec(notesSchema)
}

interface Settings {
  readonly path: string
  readonly name: string
  readonly busyMs: number
  readonly readOnly: boolean
}

/** Builds the rows here, because `@photostructure/sqlite` 1.2.1 returns arrays two to three times as fast as objects. */
function prepareRows(connection: Connection, sql: string) {
  const prepared: StatementSyncInstance = connection.prepare(sql)
  prepared.setReturnArrays(true)
  return (values: readonly Value[]): readonly Row[] => {
    const found: readonly (readonly Value[])[] = prepared.all(...values)
    // SQLite prepares a statement again if its table changes, so the columns may differ from call to call.
    const names = found.length === 0 ? [] : prepared.columns().map(({ name }) => name)
    return found.map((cells) => {
      const row: Record<string, Value> = {}
      for (const [at, name] of names.entries()) row[name] = cells[at] ?? null
      return row
    })
  }
}

function sqliteDatabase(connection: Connection, settings: Settings): Database {
  const { path, name, busyMs, readOnly } = settings
  const statements = new Map<string, ReturnType<typeof prepareRows>>()
  const run = (sql: string, values: readonly Value[]): readonly Row[] => {
    const prepared = statements.get(sql) ?? prepareRows(connection, sql)
    statements.set(sql, prepared)
    return prepared(values)
  }
  const runSteps = <Result>(steps: Steps<Result>): Result => {
    let step = steps.next()
    while (step.done !== true) step = steps.next(run(step.value.sql, step.value.values))
    return step.value
  }
  /** Waits for another process to unlock the file without blocking the event loop, because heartbeats must continue. */
  const retryWhileBusy = async <Result>(work: () => Result): Promise<Result> => {
    const endMs = performance.now() + busyMs
    for (;;) {
      try {
        return translated(name, work)
      } catch (error) {
        if (!isBusy(error) || performance.now() > endMs) throw error
        await sleep(PAUSE_MS)
      }
    }
  }
  return {
    name,
    isShared: false,
    hasTable: (table) =>
      retryWhileBusy(() => run('select 1 from sqlite_master where name = ?', [table]).length > 0),
    read: (sql, values = []) => retryWhileBusy(() => run(sql, values)),
    write: (_locks, steps) =>
      retryWhileBusy(() => connection.transaction(() => runSteps(steps())).immediate()),
    snapshot: async () =>
      translated(name, () => {
        const other = connect(path, true)
        // The snapshot starts with the first read.
        other.exec('begin; select count(*) from sqlite_master')
        return sqliteDatabase(other, { ...settings, readOnly: true })
      }),
    close: async () => {
      // A half-open connection would keep its snapshot, and the write-ahead log could not be emptied.
      if (readOnly) orElse(() => connection.exec('rollback'))
      else emptyLog(connection)
      connection.close()
    },
  }
}

/**
 * Checkpoints the write-ahead log into the database file, so that a copy of that file alone is complete. SQLite does
 * this when the last connection closes, but in `@photostructure/sqlite` 1.2.1 a connection stays half open until its
 * statements are garbage collected (`InternalClose`). On failure, the log remains and the next connection reads it.
 */
function emptyLog(connection: Connection): void {
  orElse(() => connection.exec('pragma wal_checkpoint(truncate)'))
}

const isBusy = (error: unknown): boolean =>
  error instanceof StoreError && storeErrorCode(error.cause) === 'SQLITE_BUSY'

/** Runs `work` and converts any error to a `StoreError` with a hint. */
function translated<Result>(name: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    throw storeError(name, error, advice)
  }
}

/** Hints for SQLite and Node error codes. */
const advice: AdviceByCode = {
  SQLITE_BUSY: `Another process has held a lock on it for ${BUSY_MS / 1000} s. Find that process (fuser FILE), then retry.`,
  SQLITE_FULL: 'The disk is full. Free up some space.',
  SQLITE_READONLY: 'Give the user that runs this process write access to the file and its directory.',
  SQLITE_CANTOPEN: 'Check that the file exists and that the user that runs this process can open it.',
  SQLITE_IOERR: 'The disk is reporting I/O errors. Check the kernel log (dmesg).',
  SQLITE_CORRUPT: 'Keep the file for investigation and continue with a different path.',
  SQLITE_NOTADB: 'It is not a SQLite file. Choose a different path.',
  EACCES: 'Give the user that runs this process write access, or choose a different path.',
  EROFS: 'The file system is read-only. Choose a different path.',
  ENOSPC: 'The disk is full. Free up some space.',
  ENOENT: 'Check that the path exists.',
}
