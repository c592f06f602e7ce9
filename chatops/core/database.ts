import { DatabaseSync, enhance } from '@photostructure/sqlite'
import { orElse } from '../../dsl/util/attempt.ts'

/** A connection to the chat gateways' SQLite database. */
export type ChatDatabase = ReturnType<typeof openDatabase>

/** Opens a connection that waits up to 10 s if another process is writing. */
export const openDatabase = (path: string) => enhance(new DatabaseSync(path, { timeout: 10_000 }))

/**
 * Checkpoints the write-ahead log and closes the connection. If the checkpoint fails, the log remains and the next
 * connection reads it.
 */
export function disconnect(connection: ChatDatabase): void {
  orElse(() => connection.exec('pragma wal_checkpoint(truncate)'))
  connection.close()
}

/** Returns the values of a text column. */
export const texts = (
  connection: ChatDatabase,
  sql: string,
  ...values: readonly (string | number)[]
): readonly string[] =>
  connection
    .prepare(sql)
    .pluck()
    .all(...values)
    .map(String)

/** Parses stored JSON without validation: only Quorate writes it, and the schema version determines its format. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows which type the column holds
export function parseRow<Stored>(json: string): Stored {
  const value: Stored = JSON.parse(json)
  return value
}
