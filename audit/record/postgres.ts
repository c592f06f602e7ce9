import pg from 'pg'
import { capitalized } from '../../dsl/util/text.ts'
import type { Archive } from './archive.ts'
import { sha256 } from './chain.ts'
import { type AdviceByCode, thrownMessage, storeError } from './failure.ts'
import { notesSchema, schema, schemaComment, schemaName } from './postgres-schema.ts'
import { isPooled, settingsOfConnection, settingsOfTransaction, STATEMENT_MS } from './postgres-settings.ts'
import type { Database, Row, Steps, Value } from './sql.ts'
import { createSqlStore } from './sql-store.ts'
import { StoreError } from './store.ts'

/**
 * Opens the audit log in a Postgres database, which workers on several machines can share. Works through PgBouncer. The
 * tables must have been created by `preparePostgres`. With `readOnly`, every write fails. Throws `StoreError`.
 */
export async function openPostgresStore(url: string, { readOnly = false } = {}): Promise<Archive> {
  const database = await databaseAt(url, readOnly)
  await checkVersion(database).catch(async (error: unknown) => {
    await database.close()
    throw error
  })
  return createSqlStore(database)
}

async function databaseAt(url: string, readOnly: boolean): Promise<Database> {
  const name = nameOf(url)
  const direct = connectionsTo(url, settingsOfConnection(readOnly))
  try {
    if (!(await isPooled(direct))) return postgresDatabase({ name, pool: direct })
  } catch (error) {
    await direct.end()
    throw storeError(name, error, advice)
  }
  await direct.end()
  return postgresDatabase({ name, pool: connectionsTo(url), settings: settingsOfTransaction(readOnly) })
}

function connectionsTo(url: string, options?: string): pg.Pool {
  const pool = new pg.Pool({
    connectionString: url,
    application_name: 'quorate',
    max: 4,
    connectionTimeoutMillis: 10_000,
    query_timeout: STATEMENT_MS + 5000,
    keepAlive: true,
    ...(options !== undefined && { options }),
  })
  // An idle connection broke. The next query reconnects or reports the error.
  pool.on('error', () => undefined)
  // The pool does not handle errors on a connection that is in use, and an unhandled error event crashes the process.
  pool.on('connect', (client) => client.on('error', () => undefined))
  return pool
}

/**
 * Creates the tables and the worker role if they do not exist. `adminUrl` must connect as the owner of the tables, as
 * `audit gc` does. `role` can only read and insert, and a new role has no password. It is safe to call this again,
 * including for another role. Throws `StoreError`.
 */
export async function preparePostgres(adminUrl: string, role: string): Promise<void> {
  const name = nameOf(adminUrl)
  const client = new pg.Client({ connectionString: adminUrl, connectionTimeoutMillis: 10_000 })
  client.on('error', () => undefined)
  const quoted = pg.escapeIdentifier(role)
  try {
    await client.connect()
    await client.query('begin')
    await client.query(`select pg_advisory_xact_lock(hashtextextended('${schemaName}', 0))`)
    const there = await client.query('select 1 from pg_namespace where nspname = $1', [schemaName])
    if (there.rowCount === 0) await client.query(schema)
    const notes = await client.query(numbered(tableQuery), [schemaName, 'notes'])
    if (notes.rowCount === 0) await client.query(notesSchema)
    const known = await client.query('select 1 from pg_roles where rolname = $1', [role])
    if (known.rowCount === 0)
      await client.query(`create role ${quoted} login`).catch((cause: unknown) => {
        throw new StoreError(
          `The role ${role} does not exist and could not be created: ${thrownMessage(cause)}. Have an administrator run \`create role ${quoted} login\`, then try again.`,
          { cause },
        )
      })
    await client.query(`grant usage on schema ${schemaName} to ${quoted}`)
    await client.query(`grant select, insert on all tables in schema ${schemaName} to ${quoted}`)
    await client.query('commit')
  } catch (error) {
    throw storeError(name, error, advice)
  } finally {
    await client.end().catch(() => undefined)
  }
}

const tableQuery = 'select 1 from pg_tables where schemaname = ? and tablename = ?'

/** The parts that a database and its snapshot have in common. */
const reading = (name: string, read: Database['read']) => ({
  name,
  isShared: true,
  read,
  hasTable: async (table: string) => (await read(tableQuery, [schemaName, table])).length > 0,
})

async function checkVersion({ name, read }: Database): Promise<void> {
  const [row] = await read(
    `select obj_description(oid, 'pg_namespace') as comment from pg_namespace where nspname = ?`,
    [schemaName],
  )
  if (row === undefined)
    throw new StoreError(
      `${capitalized(name)} has not been prepared. The database owner must run \`quorate audit prepare\` once.`,
    )
  if (row['comment'] !== schemaComment)
    throw new StoreError(
      `${capitalized(name)} has schema version "${String(row['comment'])}", but this version of Quorate supports "${schemaComment}". Use the version of Quorate that created it, or a newer one.`,
    )
}

/** Makes the server release the locks of a write whose client has vanished without closing the connection. */
const abandonedAfter = `; set local idle_in_transaction_session_timeout = ${STATEMENT_MS}`

interface Connections {
  readonly name: string
  readonly pool: pg.Pool
  /**
   * SQL to run at the start of each transaction, if the connection does not retain settings and prepared statements.
   */
  readonly settings?: string
}

function postgresDatabase({ name, pool, settings }: Connections): Database {
  const connect = () =>
    pool.connect().catch((error: unknown) => Promise.reject(storeError(name, error, advice)))
  const transaction = async <Result>(
    more: string,
    work: (client: pg.PoolClient) => Promise<Result>,
  ): Promise<Result> => {
    const client = await connect()
    try {
      await client.query(`begin${settings ?? ''}${more}`)
      const result = await work(client)
      await client.query('commit')
      client.release()
      return result
    } catch (error) {
      // Closing the connection rolls back. After a failover, it may hang or lead to a server that is now read-only.
      client.release(true)
      throw storeError(name, error, advice)
    }
  }
  return {
    ...reading(name, (sql, values) =>
      settings === undefined
        ? rowsOf(name, pool, sql, values)
        : transaction('', (client) => rowsOf(name, client, sql, values)),
    ),
    write: (locks, steps) => {
      // Taking the locks in a fixed order prevents deadlocks.
      const taken = [...new Set(locks)]
        .toSorted()
        .map((lock) => `; select pg_advisory_xact_lock(hashtextextended(${pg.escapeLiteral(lock)}, 0))`)
      return transaction(abandonedAfter + taken.join(''), (client) =>
        through(client, steps(), settings === undefined),
      )
    },
    snapshot: async () => {
      const client = await connect()
      try {
        await client.query(
          `begin isolation level repeatable read read only${settings ?? ''}; select 1 from events limit 1`,
        )
      } catch (error) {
        client.release(true)
        throw storeError(name, error, advice)
      }
      return snapshotDatabase(client, name)
    },
    close: () => pool.end(),
  }
}

async function rowsOf(
  name: string,
  client: pg.Pool | pg.PoolClient,
  sql: string,
  values: readonly Value[] = [],
): Promise<readonly Row[]> {
  try {
    return (await client.query<Row>(numbered(sql), [...values])).rows
  } catch (error) {
    throw storeError(name, error, advice)
  }
}

function snapshotDatabase(client: pg.PoolClient, name: string): Database {
  const database: Database = {
    ...reading(name, (sql, values) => rowsOf(name, client, sql, values)),
    write: () => Promise.reject(new StoreError(`${capitalized(name)} was opened read-only.`)),
    snapshot: async () => database,
    // Destroys the connection, because its transaction is still open.
    close: async () => client.release(true),
  }
  return database
}

async function through<Result>(
  client: pg.PoolClient,
  steps: Steps<Result>,
  keepsStatements: boolean,
): Promise<Result> {
  let step = steps.next()
  while (step.done !== true) {
    const { sql, values } = step.value
    // A named statement is parsed and planned once per connection.
    const prepared = keepsStatements ? { name: `quorate_${sha256(sql).slice(0, 32)}` } : {}
    const statement = { ...prepared, text: numbered(sql), values: [...values] }
    step = steps.next((await client.query<Row>(statement)).rows)
  }
  return step.value
}

/** Replaces each `?` with `$1`, `$2` and so on. Our statements contain no other `?`. */
function numbered(sql: string): string {
  let count = 0
  return sql.replaceAll('?', () => `$${++count}`)
}

/** Unlike libpq, pg verifies the certificate for sslmode=require too: https://node-postgres.com/features/ssl. */
const unknownAuthority = 'Specify the CA of the server certificate in the URL: sslrootcert=FILE.'

/** Hints for SQLSTATE and Node error codes. */
const advice: AdviceByCode = {
  '42501':
    'The database role can only read and insert. For other operations, connect as the owner of the tables.',
  '42P01': `The database role has no access to the schema ${schemaName}. Use a role that was set up with \`quorate audit prepare --role\`.`,
  '25006': 'It was opened read-only, or the server is a standby.',
  '28': 'Check the user and password in its URL, and pg_hba.conf on the server.',
  '3D000': 'Create that database, or specify a different one in the URL.',
  '53': 'The server has run out of disk space, memory or connections.',
  '57014': `A statement took longer than ${STATEMENT_MS / 1000} s. Check pg_locks for a process that is locking the tables.`,
  '57P': 'The server is starting up or shutting down. Try again.',
  ECONNREFUSED: 'No server is listening at that address. Start the server or correct the URL.',
  ENOENT: 'No server is listening at that address. Start the server or correct the URL.',
  ENOTFOUND: 'The host name could not be resolved. Correct the URL.',
  SELF_SIGNED: unknownAuthority,
  DEPTH_ZERO: unknownAuthority,
  UNABLE_TO_: unknownAuthority,
}

/** Returns the name of the audit log for messages, without the password. */
function nameOf(url: string): string {
  if (!URL.canParse(url)) return 'the audit log in Postgres'
  const { username, host, pathname, search } = new URL(url)
  return `the audit log in postgres://${username}@${host}${pathname}${search.includes('password') ? '' : search}`
}
