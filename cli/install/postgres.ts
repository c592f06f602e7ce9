import { createHmac, randomBytes } from 'node:crypto'
import { existsSync, readFileSync } from 'node:fs'
import { schemaName } from '../../audit/record/postgres-schema.ts'
import { openPostgresStore, preparePostgres } from '../../audit/record/postgres.ts'
import { nameSealKey } from '../../audit/verify/record-key.ts'
import { openSealKey } from '../../audit/verify/seal-key.ts'
import { closeAfter } from '../../dsl/util/attempt.ts'
import { UsageError } from '../command.ts'
import { installRoot } from '../settings.ts'
import type { InstallAnswers } from './answers.ts'
import { programOutput, writeOnce } from './machine.ts'
import type { InstalledService } from './services.ts'

export type InstallDatabase = ReturnType<typeof connectAsAdministrator>

const psql = ['psql', '--no-psqlrc', '--no-password', '-qAt', '--set=ON_ERROR_STOP=1']

/** Checks that Postgres can be administered. `givenCa` is the file of `--ca`, which has not been copied yet. */
export function connectAsAdministrator(
  { postgres }: InstallAnswers,
  root: string,
  givenCa: string | undefined,
) {
  const ca = givenCa ?? [`${root}/extra-ca.crt`].find((file) => existsSync(file))
  const hasTls = postgres !== undefined && !postgres.endsWith('=disable')
  const env = hasTls ? { PGSSLMODE: 'verify-full', PGSSLROOTCERT: ca ?? 'system' } : {}
  const sql = (input: string) =>
    programOutput(postgres ? [...psql, postgres] : ['runuser', '-u', 'postgres', '--', ...psql], {
      input,
      env,
    }).trim()
  const localPort = sql('show port')
  const { hostname, port } = new URL(postgres ?? `postgres://127.0.0.1:${localPort}`)
  const address = `${hostname}:${port || 5432}`
  /** All passwords derive from one secret, so a repeated or restored installation sets the same ones. */
  const passwordOf = (role: string): string => {
    writeOnce(`${root}/authority/postgres.secret`, randomBytes(32).toString('hex'))
    return createHmac('sha256', readFileSync(`${root}/authority/postgres.secret`))
      .update(role)
      .digest('hex')
  }
  const urlOf = (role: string, at = installRoot): string =>
    `postgres://quorate_${role}:${passwordOf(role)}@${address}/quorate${hasTls ? `?sslmode=verify-full${ca ? `&sslrootcert=${encodeURI(at)}/extra-ca.crt` : ''}` : ''}`
  return {
    sql,
    env: { ...env, PGHOST: hostname, PGPORT: port || '5432' },
    address,
    hasTls,
    ca: hasTls ? ca : undefined,
    passwordOf,
    urlOf,
  }
}

/** A new installation would lock another one out by changing its passwords. Throws `UsageError`. */
export function requireUnused({ sql }: InstallDatabase): void {
  const taken = sql(
    `select datname from pg_database where datname ~ '^quorate(_|$)' union select rolname from pg_roles where rolname ~ '^quorate_'`,
  )
  if (taken !== '')
    throw new UsageError(
      `Postgres already has ${taken.split('\n').join(', ')}, which may belong to another installation. Use another server, or restore that installation's files first.`,
    )
}

const databases = { quorate: 'owner', quorate_temporal: 'temporal', quorate_visibility: 'temporal' }

/** Creates the roles, databases and tables that are missing. `dump` is restored if there is no audit log yet. */
export async function setUpPostgres(
  database: InstallDatabase,
  services: readonly InstalledService[],
  root: string,
  { sqlTool, dump }: { readonly sqlTool: string; readonly dump: string | undefined },
): Promise<void> {
  const { sql, passwordOf, urlOf } = database
  const users = services.filter(({ audit }) => audit).map(({ name }) => name)
  for (const role of ['owner', 'temporal', ...users])
    if (sql(`select 1 from pg_roles where rolname = 'quorate_${role}'`) === '')
      sql(`create role quorate_${role} login password '${passwordOf(role)}'`)
  for (const [name, owner] of Object.entries(databases)) {
    // An administrator who is no superuser must be a member of the owner's role. Source: PostgreSQL, CREATE DATABASE.
    if (sql(`select 1 from pg_database where datname = '${name}'`) === '')
      sql(`grant quorate_${owner} to current_user; create database ${name} owner quorate_${owner}`)
    sql(`revoke all on database ${name} from public`)
  }
  const env = {
    ...database.env,
    PGUSER: 'quorate_owner',
    PGPASSWORD: passwordOf('owner'),
    PGDATABASE: 'quorate',
  }
  const asOwner = (input: string) => programOutput(psql, { input, env }).trim()
  const restored = `select shobj_description(oid, 'pg_database') from pg_database where datname = 'quorate'`
  if (dump !== undefined && asOwner(restored) !== 'restored') {
    if (asOwner(`select 1 from pg_namespace where nspname = '${schemaName}'`) !== '')
      throw new Error('the database already has an audit log, so --restore would replace it')
    programOutput(
      ['pg_restore', '--no-owner', '--no-acl', '--single-transaction', '--dbname=quorate', dump],
      {
        env,
      },
    )
    asOwner(`comment on database quorate is 'restored'`)
  }
  await preparePostgres(urlOf('owner', root), 'quorate_worker')
  const roles = users.map((name) => `quorate_${name}`).join(', ')
  asOwner(`grant connect on database quorate to ${roles}; grant usage on schema ${schemaName} to ${roles};
    grant select on all tables in schema ${schemaName} to ${roles}`)
  await closeAfter(await openPostgresStore(urlOf('owner', root)), (log) =>
    nameSealKey(log, openSealKey(`${root}/worker/seal.pem`)),
  )
  setUpTemporalTables(database, sqlTool)
}

/** Both commands skip what is done already. Source: Temporal, tools/common/schema. */
function setUpTemporalTables(
  { env: { PGHOST, PGPORT }, hasTls, ca = '', passwordOf }: InstallDatabase,
  sqlTool: string,
): void {
  const env = {
    SQL_PLUGIN: 'postgres12',
    SQL_HOST: PGHOST,
    SQL_PORT: PGPORT,
    SQL_USER: 'quorate_temporal',
    SQL_PASSWORD: passwordOf('temporal'),
    SQL_TLS: String(hasTls),
    SQL_TLS_CA_FILE: ca,
  }
  for (const store of ['temporal', 'visibility']) {
    const tool = [sqlTool, `--db=quorate_${store}`]
    programOutput([...tool, 'setup-schema', '--version=0.0'], { env })
    programOutput([...tool, 'update-schema', `--schema-name=postgresql/v12/${store}`], { env })
  }
}
