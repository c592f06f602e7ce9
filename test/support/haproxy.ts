import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { allocatePorts } from '../../lab/ports.ts'
import { ServerProcess } from '../../lab/server-process.ts'

export const hasHaproxy = spawnSync('haproxy', ['-v']).status === 0 && spawnSync('socat', ['-V']).status === 0

/** A request in HAProxy's log. */
export interface ProxiedRequest {
  readonly server: string
  readonly fromMs: number
  readonly toMs: number
  /** The HTTP status, or -1 if there was no response. HAProxy answers 502 or 503 for a server that fails. */
  readonly status: number
  /** Starts with K if an administrator has closed the session: https://docs.haproxy.org/2.6/configuration.html#8.5 */
  readonly termination: string
}

/** Health checks at this interval never notice a stopped member, so they cannot do the work of a hook. */
export const blindServerOptions = 'proto h2 check inter 1h'

/** Starts HAProxy with an example's file, for the servers `NAME: HOST:PORT`. It logs every request, and retries none. */
export async function startHaproxy(
  directory: string,
  example: string,
  backend: string,
  servers: Readonly<Record<string, string>>,
) {
  const lease = await allocatePorts(1)
  const endpoint = `127.0.0.1:${lease.ports[0]}`
  const at = (ending: string) => join(directory, `haproxy.${ending}`)
  const [config, socket, logFile] = [at('cfg'), at('sock'), at('log')]
  const lines = [
    'retries 0',
    'log stdout format raw daemon',
    'http-request set-var(txn.from) date(0,ms)',
    'log-format "request %s %[var(txn.from)] %Ta %ST %ts"',
    ...Object.entries(servers).map(([name, address]) => `server ${name} ${address} ${blindServerOptions}`),
  ]
  const text = readFileSync(example, 'utf8')
    .replace('/run/haproxy/admin.sock', socket)
    .replace(/^listen .*/m, `listen ${backend}`)
    .replace('bind :2379', `bind ${endpoint}`)
    .replace(/(^ +server .*\n)+/m, lines.map((line) => `    ${line}\n`).join(''))
  writeFileSync(config, text)
  const server = new ServerProcess({
    title: 'HAProxy',
    address: endpoint,
    program: 'haproxy',
    args: ['-W', '-db', '-f', config],
    logFile,
    answers: async () => existsSync(socket),
  })
  await server.start()
  const send = (command: string): string =>
    execFileSync('socat', ['-t', '10', '-', `UNIX-CONNECT:${socket}`], {
      input: `${command}\n`,
      encoding: 'utf8',
    })
  const reload = `pid() { echo 'show info' | socat -t 10 - UNIX-CONNECT:${socket} | grep ^Pid; }
    old=$(pid); kill -USR2 ${server.pid}; until new=$(pid) && [ "$new" != "$old" ]; do sleep 0.1; done`
  return {
    endpoint,
    config,
    socket,
    /** Returns once the new process answers, as `systemctl reload` does. */
    reload: ['sh', '-c', reload],
    send,
    /** Makes the runtime API unreachable, or reachable again. */
    hideSocket(isHidden: boolean) {
      const [from, to] = isHidden ? [socket, at('hidden')] : [at('hidden'), socket]
      if (existsSync(from)) renameSync(from, to)
    },
    /** Returns the first word of each server's status, such as UP or MAINT. */
    statuses: (): Readonly<Record<string, string | undefined>> =>
      Object.fromEntries(
        send('show stat -1 4 -1')
          .split('\n')
          .filter((line) => line.startsWith(`${backend},`))
          .map((line) => line.split(','))
          .map((columns) => [columns[1], columns[17]?.split(' ')[0]]),
      ),
    requests: (): readonly ProxiedRequest[] =>
      [...readFileSync(logFile, 'utf8').matchAll(/^request (\S+) (\d+) (\d+) (-?\d+) (\S+)\n/gm)].map(
        ([, name = '', from, length, status, termination = '']) => ({
          server: name,
          fromMs: Number(from),
          toMs: Number(from) + Number(length),
          status: Number(status),
          termination,
        }),
      ),
    async stop() {
      await server.end('SIGTERM')
      lease.release()
    },
  }
}
