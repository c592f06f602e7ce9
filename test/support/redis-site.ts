import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { parseDocument } from 'yaml'
import { allocatePorts } from '../../lab/ports.ts'
import { until } from './until.ts'
import { type World } from './world.ts'

export const redisPassword = 'test-password-of-redis'

/** Redis on the first hosts of a lab, with a Sentinel on each of h1, h2 and h3. Its inventory name is `cache`. */
export interface RedisSite {
  /** Sends a command and returns the lines of the reply. */
  ask(host: string, server: 'redis' | 'sentinel', ...words: readonly string[]): Promise<readonly string[]>
  start(host: string, server: 'redis' | 'sentinel'): Promise<void>
  /** Returns the primary's host, according to the Sentinel on h3. */
  primary(): Promise<string>
  /** Returns the hosts on which Redis was restarted, in order. */
  restarts(): readonly string[]
  close(): Promise<void>
}

const hosts = ['h1', 'h2', 'h3']
const run = promisify(execFile)

export async function startRedis(world: World, servers: number): Promise<RedisSite> {
  const lease = await allocatePorts(6)
  const portOf = (host: string, server: string) =>
    lease.ports[hosts.indexOf(host) + (server === 'redis' ? 0 : 3)]
  const root = join(world.directory, `redis-${servers}`)
  const members = hosts.slice(0, servers)
  const env = { ...process.env, REDISCLI_AUTH: redisPassword }
  const ask: RedisSite['ask'] = async (host, server, ...words) => {
    const argv = ['-h', '127.0.0.1', '-p', `${portOf(host, server)}`, ...words]
    return (await run('redis-cli', argv, { env, timeout: 70_000 })).stdout.trim().split(/\r?\n/)
  }
  const start: RedisSite['start'] = async (host, server) => {
    const file = join(root, host, `${server}.conf`)
    await run('redis-server', [file, ...(server === 'sentinel' ? ['--sentinel'] : [])])
    await until(`${server} on ${host}`, () => ask(host, server, 'ping').then(Boolean, () => false))
  }
  for (const host of hosts) {
    mkdirSync(join(root, host), { recursive: true })
    for (const server of ['redis', 'sentinel'] as const) {
      const first = `127.0.0.1 ${portOf('h1', 'redis')}`
      const lines = settings(server, join(root, host), portOf(host, server), host === 'h1', first)
      writeFileSync(join(root, host, `${server}.conf`), `${lines.join('\n')}\n`)
      if (server === 'sentinel' || members.includes(host)) await start(host, server)
    }
  }
  writeFileSync(join(root, 'restarts'), '')
  const inventory = parseDocument(readFileSync(world.lab.inventory, 'utf8'))
  for (const host of hosts) {
    const vars = { redis_port: portOf(host, 'redis'), sentinel_port: portOf(host, 'sentinel') }
    inventory.setIn(['hosts', host, 'vars'], vars)
  }
  inventory.setIn(['clusters', 'cache'], {
    kind: 'redis',
    vars: { sentinel_name: 'cache', restart: restartCommand(root) },
    members: Object.fromEntries(members.map((host) => [host.replace('h', 'r'), host])),
  })
  inventory.setIn(['clusters', 'staging'], { kind: 'redis', members: { s1: 'h4' } })
  writeFileSync(world.lab.inventory, inventory.toString())
  return {
    ask,
    start,
    async primary() {
      const [, port] = await ask('h3', 'sentinel', 'sentinel', 'get-master-addr-by-name', 'cache')
      return hosts.find((host) => `${portOf(host, 'redis')}` === port) ?? ''
    },
    restarts: () => readFileSync(join(root, 'restarts'), 'utf8').split('\n').filter(Boolean),
    async close() {
      for (const server of ['sentinel', 'redis'] as const)
        await Promise.allSettled(hosts.map((host) => ask(host, server, 'shutdown', 'nosave')))
      lease.release()
    },
  }
}

function settings(
  server: string,
  directory: string,
  port: unknown,
  isFirst: boolean,
  first: string,
): string[] {
  const shared = ['bind 127.0.0.1', `port ${String(port)}`, `dir ${directory}`, 'daemonize yes']
  const named = [
    `pidfile ${directory}/${server}.pid`,
    `logfile ${server}.log`,
    `requirepass ${redisPassword}`,
  ]
  const own =
    server === 'redis'
      ? [
          `masterauth ${redisPassword}`,
          'repl-diskless-sync-delay 0',
          ...(isFirst ? [] : [`replicaof ${first}`]),
        ]
      : [`sentinel monitor cache ${first} 2`, `sentinel auth-pass cache ${redisPassword}`]
  return [...shared, ...named, ...own]
}

/** The lab hosts have no systemd. Redis removes its PID file when it exits. */
const restartCommand = (root: string): string =>
  [
    `cd '${root}'/"$INPUT_HOST" || exit 1`,
    'echo "$INPUT_HOST" >>../restarts',
    '[ ! -e redis.pid ] || kill "$(cat redis.pid)"',
    'while [ -e redis.pid ]; do sleep 0.1; done',
    'redis-server "$PWD/redis.conf"',
  ].join('; ')
