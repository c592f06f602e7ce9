import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { delimiter, join } from 'node:path'
import pg from 'pg'

/** A Postgres server on a Unix socket, with its data in a temporary directory. It stops when this process exits. */
export interface PostgresServer {
  /** Returns the URL of a database. The default user is the superuser. */
  url(database: string, user?: string): string
  /** Creates a database, empty or as a copy of another one. Returns its URL for the superuser. */
  createDatabase(name: string, like?: string): Promise<string>
  /** Simulates a crash. Returns a function that restarts the server with the same data and address. */
  kill(): Promise<() => Promise<void>>
  stop(): Promise<void>
}

/** Explains why Postgres cannot run on this machine. Returns undefined if it can. */
export function whyNoPostgres(): string | undefined {
  return binDirectory() === undefined
    ? 'No Postgres server binaries found on the PATH or in /usr/lib/postgresql (Debian: apt-get install postgresql).'
    : undefined
}

/** Starts Postgres. If a port is given, Postgres also listens on 127.0.0.1. The caller must have reserved the port. */
export async function startPostgres(port?: number): Promise<PostgresServer> {
  const bin = binDirectory()
  if (bin === undefined) throw new Error(whyNoPostgres())
  const directory = mkdtempSync(join(tmpdir(), 'quorate-postgres-'))
  const owner = ownerOf(directory)
  const data = join(directory, 'data')
  const created = spawnSync(
    join(bin, 'initdb'),
    ['-D', data, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--locale=C.UTF-8', '--no-sync'],
    { ...owner, cwd: directory, encoding: 'utf8' },
  )
  if (created.status !== 0) throw new Error(`initdb failed: ${created.stderr}`)
  const listening = port === undefined ? ['-h', ''] : ['-h', '127.0.0.1', '-p', String(port)]
  let server: ChildProcess
  const start = async (): Promise<void> => {
    let errors = ''
    server = spawn(join(bin, 'postgres'), ['-D', data, '-k', directory, ...listening], {
      ...owner,
      cwd: directory,
      stdio: ['ignore', 'ignore', 'pipe'],
    })
    server.stderr?.on('data', (part: Buffer) => {
      errors += part.toString()
    })
    await untilAnswers(url('postgres'), server, () => errors)
  }
  const end = async (signal: NodeJS.Signals): Promise<void> => {
    const gone = once(server, 'exit')
    server.kill(signal)
    await gone
  }
  const endWithProcess = (): boolean => server.kill('SIGKILL')
  process.once('exit', endWithProcess)
  const url = urlIn(directory, port)
  await start()
  return {
    url,
    createDatabase: async (name, like = 'template1') => {
      await query(url('postgres'), `create database ${name} template ${like}`)
      return url(name)
    },
    kill: async () => {
      // SIGKILL would leave the server's other processes and its shared memory behind.
      await end('SIGQUIT')
      return start
    },
    stop: async () => {
      process.off('exit', endWithProcess)
      await end('SIGINT')
      rmSync(directory, { recursive: true })
    },
  }
}

/** A PgBouncer in front of a Postgres server. `url` works like `PostgresServer.url`. */
export interface Pooler {
  url(database: string, user?: string): string
  stop(): Promise<void>
}

/** Explains why PgBouncer cannot run on this machine. Returns undefined if it can. */
export function whyNoPooler(): string | undefined {
  return poolerProgram() === undefined
    ? 'pgbouncer was not found on the PATH or in /usr/sbin (Debian: apt-get install pgbouncer).'
    : undefined
}

/** Starts PgBouncer. `more` contains additional configuration lines. */
export async function startPooler(
  server: PostgresServer,
  users: readonly string[],
  more: readonly string[],
): Promise<Pooler> {
  const program = poolerProgram()
  if (program === undefined) throw new Error(whyNoPooler())
  const directory = mkdtempSync(join(tmpdir(), 'quorate-pooler-'))
  const host = decodeURIComponent(new URL(server.url('postgres')).host)
  const file = join(directory, 'pgbouncer.ini')
  const userList = join(directory, 'users.txt')
  writeFileSync(userList, users.map((user) => `"${user}" ""\n`).join(''))
  const settings = [
    '[databases]',
    `* = host=${host}`,
    '[pgbouncer]',
    `unix_socket_dir = ${directory}`,
    'listen_port = 5432',
    'auth_type = trust',
    `auth_file = ${userList}`,
    ...more,
  ]
  writeFileSync(file, `${settings.join('\n')}\n`)
  const owner = ownerOf(directory)
  let errors = ''
  const pooler = spawn(program, [file], { ...owner, cwd: directory, stdio: ['ignore', 'ignore', 'pipe'] })
  pooler.stderr.on('data', (part: Buffer) => {
    errors += part.toString()
  })
  const endWithProcess = (): boolean => pooler.kill('SIGKILL')
  process.once('exit', endWithProcess)
  const url = urlIn(directory)
  await untilAnswers(url('postgres'), pooler, () => errors)
  return {
    url,
    stop: async () => {
      process.off('exit', endWithProcess)
      const gone = once(pooler, 'exit')
      pooler.kill('SIGTERM')
      await gone
      rmSync(directory, { recursive: true })
    },
  }
}

/** When running as root, makes `nobody` the directory's owner, because both servers refuse to run as root. */
function ownerOf(directory: string): { readonly uid?: number; readonly gid?: number } {
  if (userInfo().uid !== 0) return {}
  const nobody = { uid: 65_534, gid: 65_534 }
  chownSync(directory, nobody.uid, nobody.gid)
  return nobody
}

const urlIn =
  (directory: string, port?: number): PostgresServer['url'] =>
  (database, user = 'postgres') =>
    `postgres://${user}@${port === undefined ? encodeURIComponent(directory) : `127.0.0.1:${port}`}/${database}`

const poolerProgram = (): string | undefined =>
  [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin']
    .map((directory) => join(directory, 'pgbouncer'))
    .find((program) => existsSync(program))

async function untilAnswers(url: string, server: ChildProcess, errors: () => string): Promise<void> {
  for (const until = Date.now() + 20_000; ;) {
    if (server.exitCode !== null || Date.now() > until)
      throw new Error(`The server did not start: ${errors()}`)
    try {
      await query(url, 'select 1')
      return
    } catch {
      await new Promise((resolve) => setTimeout(resolve, 50))
    }
  }
}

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
