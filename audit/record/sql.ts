import { orElse } from '../../dsl/util/attempt.ts'
import { isRecord } from '../../dsl/util/json.ts'
import type { AuditEvent } from './event.ts'
import { DamagedEntry } from './store.ts'

/** SQL that both databases understand. `?` is the parameter placeholder. */

export type Value = string | number | Uint8Array | null

export type Row = Readonly<Record<string, Value>>

export function isSameRow(row: Row, other: Row = {}): boolean {
  const names = Object.keys(row)
  return names.length === Object.keys(other).length && names.every((name) => row[name] === other[name])
}

export interface Statement {
  readonly sql: string
  readonly values: readonly Value[]
}

/**
 * The statements of one transaction. The generator yields a statement and receives its rows. This works both for
 * SQLite, which is synchronous and must not release its lock between statements, and for Postgres, which is
 * asynchronous.
 */
export type Steps<Result> = Generator<Statement, Result, readonly Row[]>

export interface Database {
  /** The name of the audit log in messages, such as `the audit log in /var/lib/quorate/audit.db`. */
  readonly name: string
  /** Whether several machines can access the database. */
  readonly isShared: boolean
  /** Runs a query outside any transaction. */
  read(sql: string, values?: readonly Value[]): Promise<readonly Row[]>
  hasTable(table: string): Promise<boolean>
  /**
   * Runs a transaction and resolves once it is durable. Transactions that share a lock name are serialized, even across
   * processes. SQLite serializes all writers anyway.
   */
  write<Result>(locks: readonly string[], steps: () => Steps<Result>): Promise<Result>
  /** Opens a read-only view that ignores later writes. The caller must close it. */
  snapshot(): Promise<Database>
  close(): Promise<void>
}

export function statement(sql: string, ...values: readonly Value[]): Statement {
  return { sql, values }
}

/** Builds a statement that inserts a row. `clauses` follow the values. The row's keys must be constants. */
export function insertStatement(table: string, row: Row, clauses = ''): Statement {
  const columns = Object.keys(row)
  const sql = `insert into ${table} (${columns.join(', ')}) values (${placeholders(columns)}) ${clauses}`
  return { sql, values: Object.values(row) }
}

export const placeholders = (values: readonly unknown[]): string => values.map(() => '?').join(', ')

/**
 * Parses a stored event or checkpoint. Checks only the JSON syntax, because the store wrote the text and verification
 * checks its content. Throws `StoreError`. `name` is the name of the audit log in messages.
 */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows which type the column holds
export function parseStored<Stored>(name: string, stored: string): Stored {
  try {
    const value: Stored = JSON.parse(stored)
    return value
  } catch (error) {
    throw damagedEntry(name, error)
  }
}

export const damagedEntry = (name: string, cause?: unknown): DamagedEntry =>
  new DamagedEntry(`An entry in ${name} is not valid JSON. Run \`quorate audit verify\`.`, { cause })

/** Parses a stored event. Returns undefined if the text does not have the outline of one. */
export function eventIn(text: Value | undefined): AuditEvent | undefined {
  const event: AuditEvent | null | undefined = orElse(() => JSON.parse(String(text)))
  const isEvent =
    event &&
    [event.run, event.workflow, event.id, event.at, event.name].every((part) => typeof part === 'string') &&
    isRecord(event.data)
  return isEvent ? event : undefined
}

/** Reads a column that the schema declares as text. */
export function textColumn(row: Row, column: string): string {
  const value = row[column]
  if (typeof value !== 'string') throw new TypeError(`column "${column}" is not a string`)
  return value
}

/** Reads a column that the schema declares as a number. */
export function number(row: Row, column: string): number {
  const value = row[column]
  if (typeof value !== 'number') throw new TypeError(`column "${column}" is not a number`)
  return value
}
