import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { poolerProgram, type PostgresServer, startSqlServer, urlIn, whyNoPooler } from '../../lab/postgres.ts'

/** Starts PgBouncer in front of a Postgres server. `more` contains additional configuration lines. */
export async function startPooler(
  server: PostgresServer,
  users: readonly string[],
  more: readonly string[],
): Promise<Pick<PostgresServer, 'url' | 'stop'>> {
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
  const url = urlIn(directory)
  const end = await startSqlServer(program, [file], directory, url('postgres'))
  return {
    url,
    stop: async () => {
      await end('SIGTERM')
      rmSync(directory, { recursive: true })
    },
  }
}
