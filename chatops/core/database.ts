import { DatabaseSync, enhance } from '@photostructure/sqlite'

/** A connection to the SQLite file of the chat gateways. */
export type ChatDatabase = ReturnType<typeof connect>

/** Opens a connection that waits up to 10 s while another process writes. */
export const connect = (path: string) => enhance(new DatabaseSync(path, { timeout: 10_000 }))

/**
 * Closes the connection after moving the write-ahead log into the file. If that fails, the log stays and the next
 * connection reads it.
 */
export function disconnect(connection: ChatDatabase): void {
  try {
    connection.exec('pragma wal_checkpoint(truncate)')
  } catch {
    // No data is lost: see above.
  } finally {
    connection.close()
  }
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

/** Parses JSON from the file without a check: only Quorate writes it, and the schema version tells which format. */
// oxlint-disable-next-line typescript/no-unnecessary-type-parameters -- the caller knows which type the column holds
export function parseStored<Stored>(json: string): Stored {
  const value: Stored = JSON.parse(json)
  return value
}
