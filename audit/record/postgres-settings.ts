import type pg from 'pg'
import { storeErrorCode } from './failure.ts'
import { schemaName } from './postgres-schema.ts'

export const STATEMENT_MS = 60_000

/** The settings that our statements need. They override the server's defaults. */
const settings: Readonly<Record<string, string>> = {
  search_path: `${schemaName},pg_temp`,
  // An acknowledged write must be durable.
  synchronous_commit: 'on',
  statement_timeout: String(STATEMENT_MS),
  // JIT compilation takes longer than running our statements.
  jit: 'off',
}

/** A marker setting that shows whether the connection's startup options reached the server. */
const arrived = 'quorate.settings'

/** Returns the startup options for a direct connection, where settings last for the whole session. */
export const settingsOfConnection = (readOnly: boolean): string =>
  Object.entries({ ...settings, default_transaction_read_only: readOnly ? 'on' : 'off', [arrived]: 'on' })
    .map(([name, value]) => `-c ${name}=${value}`)
    .join(' ')

/** Returns SQL to append to `begin`. Behind a pooler, each transaction can use a different server connection. */
export const settingsOfTransaction = (readOnly: boolean): string =>
  `; select ${Object.entries({ ...settings, ...(readOnly && { transaction_read_only: 'on' }) })
    .map(([name, value]) => `set_config('${name}', '${value}', true)`)
    .join(', ')}`

/**
 * Checks whether the connection goes through a pooler. PgBouncer rejects startup options, or drops them if
 * `ignore_startup_parameters` includes `options`: https://www.pgbouncer.org/config.html#ignore_startup_parameters.
 */
export async function isPooled(connections: pg.Pool): Promise<boolean> {
  try {
    const { rows } = await connections.query<{ value: string | null }>(
      `select current_setting('${arrived}', true) as value`,
    )
    return rows[0]?.value !== 'on'
  } catch (error) {
    // `protocol_violation`, raised before any statement runs.
    if (storeErrorCode(error) === '08P01') return true
    throw error
  }
}
