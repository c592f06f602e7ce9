import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect } from '@jest/globals'
import pg from 'pg'
import { stringify } from 'yaml'
import { eventually, until } from '../support/until.ts'
import type { Inputs } from '../support/world.ts'
import { editInventory } from './bare.ts'
import { type HostsWorld, type HostsWorldOptions, shell, startHostsWorld } from './world.ts'

/** Debian's Patroni and PostgreSQL on two lab hosts. Each server is named after its host. */

export interface PatroniOptions extends HostsWorldOptions {
  /** The first one starts as the primary. A spare that is named here is not available to etcd. */
  readonly servers: readonly [string, string]
  readonly failsafe?: boolean
  readonly synchronous?: boolean
  readonly declared?: boolean
  /** Splits the configuration into the files of a directory, and declares that. */
  readonly directory?: boolean
  /** A release from PyPI, instead of Debian's 3.0.2. */
  readonly release?: string
  /** Starts as a standby cluster of another site, which is a plain PostgreSQL on `otherSite`. */
  readonly standby?: boolean
  /** Runs before Patroni first starts. */
  readonly beforehand?: (world: HostsWorld) => Promise<unknown>
  readonly section?: 'etcd' | 'etcd3'
  /** Uses the shortest TTL that Patroni accepts instead of its default timing. */
  readonly quick?: boolean
  /** The inventory's `backup` section. Without it, a backup stays on the host of any follower. */
  readonly backup?: { host: string; directory: string }
}

export const patroniFile = '/etc/patroni/config.yml'
export const patroniDirectory = '/etc/patroni/conf.d'
export const otherSite = 'h3'
export const dataDir = '/var/lib/postgresql/shop'
/** Prefixes a command, so that it runs as the owner of the data and finds PostgreSQL's programs. */
export const asPostgres =
  'cd /var/lib/postgresql; runuser -u postgres -- env PATH="$(echo /usr/lib/postgresql/*/bin):$PATH"'
export const initdb = `${asPostgres} initdb --no-sync --data-checksums --wal-segsize=1 -A trust`
export const databasePassword = 'Tr0ub4dor-horse'

export type PatroniWorld = Awaited<ReturnType<typeof startPatroniWorld>>

export async function startPatroniWorld(options: PatroniOptions) {
  const { servers, backup, declared = false, section = 'etcd3' } = options
  const world = await startHostsWorld({
    ...options,
    packages: ['patroni', 'python3-etcd', 'postgresql'],
    prepare: (lab) =>
      editInventory({ lab }, ({ clusters: { demo } }) => {
        const patroni = servers.map((host) => ({
          host,
          path: options.directory ? patroniDirectory : patroniFile,
        }))
        const spares = lab.hosts.slice(3).flatMap(({ name }) => (servers.includes(name) ? [] : name))
        Object.assign(demo ?? {}, {
          spares,
          ...(backup && { backup }),
          ...(declared && { after: { patroni } }),
        })
      }),
  })
  const { lab, tls } = world
  const on = (host: string, script: string) => shell(lab, host, script)
  const addressOf = (host: string) => lab.hosts.find(({ name }) => name === host)?.address ?? ''
  async function sql(host: string, text: string): Promise<unknown[]> {
    const client = new pg.Client({
      host: addressOf(host),
      user: 'postgres',
      connectionTimeoutMillis: 3000,
      query_timeout: 20_000,
    })
    client.on('error', () => undefined)
    try {
      await client.connect()
      return (await client.query({ text, rowMode: 'array' })).rows.flat()
    } finally {
      void client.end().catch(() => undefined)
    }
  }
  const says = async (host: string, text: string) => (await sql(host, text).catch(() => []))[0]
  const isPrimary = async (host: string) => (await says(host, 'select pg_is_in_recovery()')) === false
  const untilPrimary = (host: string) =>
    until(`${host} to be the primary`, () => isPrimary(host), undefined, 500)
  const untilStreams = (host: string) =>
    until(
      `${host} to stream`,
      async () => (await says(host, 'select status from pg_stat_wal_receiver')) === 'streaming',
      undefined,
      500,
    )
  async function install(host: string): Promise<void> {
    const put = (path: string, text: string) =>
      on(host, `cat >${path} <<'END'\n${text}\nEND\nchown postgres ${path}; chmod 600 ${path}`)
    const files = tls && { cacert: '/etc/patroni/ca', cert: '/etc/patroni/cert', key: '/etc/patroni/key' }
    if (tls)
      for (const name of ['ca', 'cert', 'key'] as const)
        await put(`/etc/patroni/${name}`, tls[name].toString())
    const login = { username: 'postgres', password: databasePassword }
    const config = {
      scope: 'shop',
      name: host,
      restapi: { listen: '0.0.0.0:8008', connect_address: `${addressOf(host)}:8008` },
      [section]: { hosts: world.endpoints.slice(0, 3), ...(files && { protocol: 'https', ...files }) },
      watchdog: { mode: 'off' },
      bootstrap: {
        dcs: {
          ...(options.quick && { ttl: 20, loop_wait: 2, retry_timeout: 9 }),
          failsafe_mode: options.failsafe ?? false,
          synchronous_mode: options.synchronous ?? false,
          postgresql: { use_pg_rewind: true, parameters: { shared_buffers: '16MB', wal_level: 'logical' } },
          ...(options.standby && { standby_cluster: { host: addressOf(otherSite), port: 5432 } }),
        },
        initdb: ['data-checksums', 'no-sync', { 'wal-segsize': '1' }],
      },
      postgresql: {
        listen: '0.0.0.0:5432',
        connect_address: `${addressOf(host)}:5432`,
        data_dir: dataDir,
        bin_dir: await on(host, 'echo /usr/lib/postgresql/*/bin'),
        pg_hba: ['local all all trust', 'host all all all trust', 'host replication all all trust'],
        authentication: { superuser: login, replication: login },
      },
    }
    await put(patroniFile, stringify(config, { aliasDuplicateObjects: false }))
    if (options.directory) {
      const { scope, [section]: etcd, ...others } = config
      await on(host, `mkdir ${patroniDirectory}`)
      await put(
        `${patroniDirectory}/10-base.yml`,
        stringify({ ...others, scope: 'unused', [section]: { hosts: 'unused' } }),
      )
      await put(`${patroniDirectory}/20-etcd.yaml`, stringify({ [section]: etcd }))
      await put(`${patroniDirectory}/30-scope.yml`, stringify({ scope }))
    }
    if (options.release) await unpack(host, options.release)
    const start = `/usr/bin/python3 -m patroni ${options.directory ? patroniDirectory : patroniFile}`
    await on(host, 'mkdir -p /etc/systemd/system/patroni.service.d')
    await put(
      '/etc/systemd/system/patroni.service.d/lab.conf',
      `[Service]\nEnvironment=PYTHONPATH=/opt/patroni\nExecStart=\nExecStart=${start}`,
    )
    await on(host, 'systemctl daemon-reload; systemctl enable --now patroni')
  }
  async function unpack(host: string, release: string): Promise<void> {
    execFileSync('pip', ['download', '-q', '--no-deps', '-d', world.directory, `patroni==${release}`])
    const wheel = readFileSync(join(world.directory, `patroni-${release}-py3-none-any.whl`), 'base64')
    for (const part of wheel.match(/.{1,60000}/g) ?? [])
      await on(host, `echo ${part} | base64 -d >>/opt/wheel`)
    await on(host, 'python3 -m zipfile -e /opt/wheel /opt/patroni')
  }
  /** Starts the other site on the data that `create` writes, with the directory as its last argument. */
  const startOtherSite = (create: string) =>
    on(
      otherSite,
      `set -e
      [ ! -e ${dataDir}/postmaster.pid ] || { ${asPostgres} pg_ctl -D ${dataDir} -m immediate stop; }
      rm -rf ${dataDir}; ${create} ${dataDir}
      printf '%s\\n' "listen_addresses='*'" "synchronous_standby_names=''" shared_buffers=16MB wal_keep_size=128MB >>${dataDir}/postgresql.conf
      printf 'host %s all all trust\\n' all replication >>${dataDir}/pg_hba.conf
      ${asPostgres} pg_ctl -D ${dataDir} -l other-site.log start`,
    )
  const [first, second] = servers
  try {
    await Promise.all(
      lab.hosts.map(({ name }) =>
        on(
          name,
          'systemctl stop "postgresql*"; rm -rf /etc/postgresql/* /var/lib/postgresql/*; install -d -o postgres /var/lib/postgresql',
        ),
      ),
    )
    await options.beforehand?.(world)
    if (options.standby) await startOtherSite(initdb)
    await install(first)
    await (options.standby ? untilStreams(first) : untilPrimary(first))
    await eventually(() =>
      sql(options.standby ? otherSite : first, 'create table if not exists orders (id int)'),
    )
    await install(second)
    await untilStreams(second)
  } catch (error) {
    const log = await on(first, 'journalctl -u patroni -n 30 --no-pager')
    await world.close()
    throw new Error(log, { cause: error })
  }
  const run = (runbook: string, inputs: Inputs = {}) => world.start(runbook, { cluster: 'demo', ...inputs })
  return {
    ...world,
    ...{ servers, on, addressOf, sql, isPrimary, untilPrimary, untilStreams, run, says, startOtherSite },
    finish: async (runbook: string, inputs: Inputs = {}) =>
      (await (await run(runbook, inputs)).result()).outputs,
    async switchOver(from: string, to: string) {
      const command = `patronictl -c ${patroniFile} switchover --leader ${from} --candidate ${to} --force; true`
      await until('a switchover', () => on(from, command).then(() => isPrimary(to)), undefined, 2000)
      await untilStreams(from)
    },
    loseEtcd: (hosts = ['h1', 'h2', 'h3']) =>
      Promise.all(hosts.map((host) => on(host, 'systemctl stop etcd; rm -rf /var/lib/etcd/member'))),
  }
}

/**
 * Inserts rows into every server that accepts them while `work` runs. Afterwards, a server must accept rows and have
 * every acknowledged one. Returns the servers that accepted rows, with an entry for each change of server.
 */
export async function insertingThroughout(
  world: PatroniWorld,
  primary: string,
  work: () => Promise<unknown>,
  hosts: readonly string[] = world.servers,
) {
  const rows: { readonly id: number; readonly host: string }[] = []
  const stop = new AbortController()
  let next = Number(
    (await eventually(() => world.sql(primary, 'select count(*) + coalesce(max(id), 0) from orders')))[0],
  )
  const clients = hosts.map(async (host) => {
    for (; !stop.signal.aborted; await sleep(250)) {
      const id = ++next
      await world.sql(host, `insert into orders values (${id})`).then(
        () => rows.push({ id, host }),
        () => 0,
      )
    }
  })
  try {
    await until('the first row', () => rows.length > 0)
    await work()
    const before = rows.length
    await until('a new row', () => rows.length > before)
  } finally {
    stop.abort()
    await Promise.all(clients)
  }
  const stored = new Set(await world.sql(rows.at(-1)?.host ?? '', 'select id from orders'))
  expect(rows.filter(({ id }) => !stored.has(id))).toEqual([])
  return rows.map(({ host }) => host).filter((host, at, all) => host !== all[at - 1])
}
