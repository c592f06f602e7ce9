import { StoreError } from './store.ts'

/** SQL that both databases understand. `?` stands for a value. */

export type Value = string | number | Uint8Array | null

export type Row = Readonly<Record<string, Value>>

export interface Statement {
  readonly sql: string
  readonly values: readonly Value[]
}

/**
 * The statements of one transaction. The generator yields a statement and receives its rows. That suits SQLite, which
 * answers at once and must not release its lock in between, as well as Postgres, which answers later.
 */
export type Steps<Result> = Generator<Statement, Result, readonly Row[]>

export interface Database {
  /** The record's name in messages, such as `the record in /var/lib/quorate/audit.db`. */
  readonly name: string
  /** Several machines can reach it. */
  readonly isShared: boolean
  /** Runs a query outside any transaction. */
  read(sql: string, values?: readonly Value[]): Promise<readonly Row[]>
  hasTable(table: string): Promise<boolean>
  /**
   * Runs a transaction and resolves once it is durable. Transactions that share a lock name wait for each other, in any
   * process. In SQLite all writers wait for each other anyway.
   */
  write<Result>(locks: readonly string[], steps: () => Steps<Result>): Promise<Result>
  /** Opens a read-only view that ignores later writes. The caller closes it. */
  snapshot(): Promise<Database>
  close(): Promise<void>
}

export function statement(sql: string, ...values: readonly Value[]): Statement {
  return { sql, values }
}

/**
 * Parses an event or a checkpoint. The store wrote it, so only verification checks more than its syntax. Throws
 * `StoreError`; `name` is the record's name in messages.
 */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows which type the column holds
export function parseStored<Stored>(name: string, stored: string): Stored {
  try {
    const value: Stored = JSON.parse(stored)
    return value
  } catch (error) {
    throw new StoreError(`An entry in ${name} is not valid JSON. Run \`quorate audit verify\`.`, {
      cause: error,
    })
  }
}

/** Reads a column that is text by the schema. */
export function text(row: Row, column: string): string {
  const value = row[column]
  if (typeof value !== 'string') throw new TypeError(`column "${column}" holds no text`)
  return value
}

/** Reads a column that is a number by the schema. */
export function number(row: Row, column: string): number {
  const value = row[column]
  if (typeof value !== 'number') throw new TypeError(`column "${column}" holds no number`)
  return value
}
