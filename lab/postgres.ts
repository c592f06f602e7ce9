import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { delimiter, join } from 'node:path'
import pg from 'pg'
import { pollUntil } from './poll.ts'

/** A Postgres server on a Unix socket, with its data in a temporary directory. It stops when this process exits. */
export type PostgresServer = Awaited<ReturnType<typeof startPostgres>>

/** Explains why Postgres cannot run on this machine. Returns undefined if it can. */
export function whyNoPostgres(): string | undefined {
  return binDirectory() === undefined
    ? 'No Postgres server binaries found on the PATH or in /usr/lib/postgresql (Debian: apt-get install postgresql).'
    : undefined
}

/** Starts Postgres. If a port is given, Postgres also listens on 127.0.0.1. The caller must have reserved the port. */
export async function startPostgres(port?: number) {
  const bin = binDirectory()
  if (bin === undefined) throw new Error(whyNoPostgres())
  const directory = mkdtempSync(join(tmpdir(), 'quorate-postgres-'))
  const data = join(directory, 'data')
  const created = spawnSync(
    join(bin, 'initdb'),
    ['-D', data, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--locale=C.UTF-8', '--no-sync'],
    { ...ownerOf(directory), cwd: directory, encoding: 'utf8' },
  )
  if (created.status !== 0) throw new Error(`initdb failed: ${created.stderr}`)
  const listening = port === undefined ? ['-h', ''] : ['-h', '127.0.0.1', '-p', String(port)]
  const url = urlIn(directory, port)
  const args = ['-D', data, '-k', directory, ...listening]
  const start = () => startSqlServer(join(bin, 'postgres'), args, directory, url('postgres'))
  let end = await start()
  return {
    /** Returns the URL of a database. The default user is the superuser. */
    url,
    /** Creates a database, empty or as a copy of another one. Returns its URL for the superuser. */
    createDatabase: async (name: string, like = 'template1') => {
      await query(url('postgres'), `create database ${name} template ${like}`)
      return url(name)
    },
    /** Simulates a crash. Returns a function that restarts the server with the same data and address. */
    kill: async () => {
      // SIGKILL would leave the server's other processes and its shared memory behind.
      await end('SIGQUIT')
      return async () => {
        end = await start()
      }
    },
    stop: async () => {
      await end('SIGINT')
      rmSync(directory, { recursive: true })
    },
  }
}

/** Explains why PgBouncer cannot run on this machine. Returns undefined if it can. */
export function whyNoPooler(): string | undefined {
  return poolerProgram() === undefined
    ? 'pgbouncer was not found on the PATH or in /usr/sbin (Debian: apt-get install pgbouncer).'
    : undefined
}

/** Starts Postgres or PgBouncer and waits until `url` accepts queries. Returns a function that stops the server. */
export async function startSqlServer(
  program: string,
  args: readonly string[],
  directory: string,
  url: string,
): Promise<(signal: NodeJS.Signals) => Promise<void>> {
  const server = spawn(program, args, {
    ...ownerOf(directory),
    cwd: directory,
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let errors = ''
  server.stderr.on('data', (part: Buffer) => (errors += part.toString()))
  const endWithProcess = (): boolean => server.kill('SIGKILL')
  process.once('exit', endWithProcess)
  const answers = () =>
    query(url, 'select 1').then(
      () => true,
      () => false,
    )
  if (!(await pollUntil(answers, 20_000, 50, () => server.exitCode !== null)))
    throw new Error(`The server did not start: ${errors}`)
  return async (signal) => {
    process.off('exit', endWithProcess)
    const gone = once(server, 'exit')
    server.kill(signal)
    await gone
  }
}

/** When running as root, makes `nobody` the directory's owner, because both servers refuse to run as root. */
function ownerOf(directory: string): { readonly uid?: number; readonly gid?: number } {
  if (userInfo().uid !== 0) return {}
  const nobody = { uid: 65_534, gid: 65_534 }
  chownSync(directory, nobody.uid, nobody.gid)
  return nobody
}

export const urlIn =
  (directory: string, port?: number) =>
  (database: string, user = 'postgres'): string =>
    `postgres://${user}@${port === undefined ? encodeURIComponent(directory) : `127.0.0.1:${port}`}/${database}`

export const poolerProgram = (): string | undefined =>
  [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin']
    .map((directory) => join(directory, 'pgbouncer'))
    .find((program) => existsSync(program))

/** Executes a statement over a new connection. */
export async function query(url: string, sql: string): Promise<readonly unknown[]> {
  const client = new pg.Client({ connectionString: url })
  await client.connect()
  try {
    return (await client.query<Record<string, unknown>>(sql)).rows
  } finally {
    await client.end()
  }
}

function binDirectory(): string | undefined {
  const debian = '/usr/lib/postgresql'
  const versions = existsSync(debian) ? readdirSync(debian).toSorted((a, b) => Number(b) - Number(a)) : []
  return [
    ...(process.env['PATH'] ?? '').split(delimiter),
    ...versions.map((version) => join(debian, version, 'bin')),
  ].find((directory) => ['initdb', 'postgres'].every((program) => existsSync(join(directory, program))))
}
