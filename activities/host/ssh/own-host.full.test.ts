import { spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals'
import type { Cluster, Host, Inventory } from '../../../dsl/inventory/inventory.ts'
import { createAuthority } from '../../../lab/hosts/pki.ts'
import { type HostsFixture, launchHosts } from '../../../lab/ssh-host/fixture.ts'
import { proxyTo } from '../../../test/support/link-proxy.ts'
import { eventually } from '../../../test/support/until.ts'
import { type EtcdProcesses, startEtcd } from '../../../test/support/etcd-processes.ts'
import { createEnvironment } from '../../environment.ts'
import { unrecorded } from '../../engine/action/record.ts'
import { hostNamed } from '../../common/look-up.ts'
import { layoutOn } from '../../etcd/access/client/look-up.ts'
import { createDialer } from '../../etcd/access/client/way.ts'
import { ownHost } from './own-host.ts'
import { ConnectionPool } from './pool.ts'

// Member `a` listens on loopback, which behind the bastion `gate` is not the worker's loopback. Nothing runs on `b`.
let etcd: EtcdProcesses
let lab: HostsFixture
let directory: string
let authorized: string
const closers: (() => Promise<void>)[] = []

const pathOf = (program: string): string =>
  program === 'python3'
    ? (spawnSync(program, ['-c', 'import sys; print(sys.executable)'], { encoding: 'utf8' }).stdout?.trim() ??
      '')
    : spawnSync('sh', ['-c', 'command -v "$1"', 'sh', program], { encoding: 'utf8' }).stdout.trim()

function install(...programs: readonly string[]): void {
  const bin = join(directory, 'bin')
  rmSync(bin, { recursive: true, force: true })
  mkdirSync(bin)
  for (const program of ['sh', 'cat', 'grep', ...programs]) symlinkSync(pathOf(program), join(bin, program))
}

const allowForwarding = (host: string, allowed: boolean): void =>
  writeFileSync(
    join(lab.home(host), '.ssh/authorized_keys'),
    `${allowed ? '' : 'no-port-forwarding '}${authorized}`,
  )

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-own-'))
  const authority = await createAuthority(join(directory, 'ca'), 'members of the test')
  await authority.issue(join(directory, 'member'), { commonName: 'member', names: ['127.0.0.1'] })
  const files = {
    ca: authority.certificate,
    cert: join(directory, 'member.crt'),
    key: join(directory, 'member.key'),
  }
  ;[etcd, lab] = await Promise.all([
    startEtcd({ size: 1, spares: 1, tls: { member: files, client: files } }),
    launchHosts(['gate', 'a', 'b'], { path: join(directory, 'bin') }),
  ])
  authorized = readFileSync(join(lab.home('a'), '.ssh/authorized_keys'), 'utf8')
  install()
})

afterEach(async () => {
  etcd.signal('a', 'SIGCONT')
  for (const close of closers.splice(0)) await close()
  for (const host of ['gate', 'a', 'b']) allowForwarding(host, true)
})

afterAll(async () => {
  await Promise.all([etcd?.end(), lab?.stop()])
  rmSync(directory, { recursive: true, force: true })
})

const behindGate = (name: string, ssh: Partial<Host['ssh']> = {}): Host => {
  const host = hostNamed(lab.inventory, name)
  return { ...host, ssh: { ...host.ssh, via: 'gate', ...ssh } }
}

function clientOf(hosts: Inventory['hosts'], cluster: Cluster = etcd.inventory) {
  const inventory = {
    ...lab.inventory,
    hosts: { ...lab.inventory.hosts, ...hosts },
    clusters: { test: cluster },
  }
  const environment = createEnvironment({ loadInventory: async () => inventory, record: unrecorded })
  closers.push(() => environment.close())
  return environment.etcd.cluster(cluster)
}

const throughSsh = (cluster?: Cluster) => clientOf({ a: behindGate('a'), b: behindGate('b') }, cluster)

const relays = ['perl', 'python3', 'bash', 'socat', 'nc'].filter(pathOf).map((program) => ['relay', program])

test.each([['forwarding', 'sshd'], ...relays])(
  'behind a bastion: %s by %s',
  async (route = '', program = '') => {
    install(...(route === 'relay' ? [program] : []))
    for (const host of ['gate', 'a', 'b']) allowForwarding(host, route !== 'relay')
    const client = throughSsh()
    const a = client.endpoint('a')
    const [key, value] = [Buffer.from('key'), Buffer.alloc(300_000, route)]
    await a.put(key, value)
    expect(a.route()).toBe(route)
    expect(Buffer.from((await a.key(key))?.value ?? []).equals(value)).toBe(true)
    expect([await a.clusterVersion(), await a.clusterVersion()]).toEqual(['3.6.0', '3.6.0'])
    const parts: Uint8Array[] = []
    for await (const part of a.snapshot()) parts.push(part)
    const snapshot = Buffer.concat(parts)
    expect(createHash('sha256').update(snapshot.subarray(0, -32)).digest()).toEqual(snapshot.subarray(-32))
    await expect(client.endpoint('b').status()).rejects.toMatchObject({
      code: 'unreachable',
      silence: 'refused',
    })
  },
)

test('a proxy of ssh that is slower than the first question does not make a member unknown', async () => {
  const a = hostNamed(lab.inventory, 'a')
  const { user, port, identity, knownHosts } = a.ssh
  const config = join(directory, 'slow-proxy')
  const relay = "process.stdin.pipe(require('net').connect(%p, '%h')).pipe(process.stdout)"
  writeFileSync(config, `ProxyCommand ${process.execPath} -e "setTimeout(() => ${relay}, 2500)"\n`)
  const client = clientOf({
    a: { ...a, ssh: { ...a.ssh, openssh: { config, user, port, identity, knownHosts } } },
  })
  expect(await client.endpoint('a').status()).toMatchObject({ version: expect.any(String) })
  expect(client.endpoint('a').route()).toBe('forwarding')
})

test('a login that ends just within the time of a question does not make a member unknown', async () => {
  const a = behindGate('a')
  const inventory = { ...lab.inventory, hosts: { ...lab.inventory.hosts, a } }
  const pool = new ConnectionPool(inventory)
  closers.push(() => pool.close())
  const own = ownHost(pool, inventory, a, new Map())
  let timeIsOver = (): void => undefined
  const dialer = createDialer(clientOf({}).endpoint('a').url, async () => ({
    ...own,
    async connect(...asked) {
      await Promise.all([pool.connection('a'), new Promise<void>((resolve) => (timeIsOver = resolve))])
      return own.connect(...asked)
    },
    finishLogin: (sinceMs) =>
      own.finishLogin(sinceMs).then((extended) => {
        if (extended) timeIsOver()
        return extended
      }),
  }))
  const first = await dialer.connect(2000)
  expect(first).toMatchObject({ route: 'forwarding' })
  if ('stream' in first) first.stream.destroy()
  // The login is no longer recent, so the timeout is not extended.
  expect(await dialer.connect(100)).toMatchObject({ silence: 'unknown' })
})

test('a member that the worker reaches is asked directly', async () => {
  const a = clientOf({}).endpoint('a')
  await a.status()
  expect(a.route()).toBe('direct')
})

test('without forwarding and without a program, the state is unknown and the error names both', async () => {
  install()
  allowForwarding('a', false)
  await expect(throughSsh().endpoint('a').status()).rejects.toMatchObject({
    silence: 'unknown',
    message: expect.stringMatching(/a does not allow TCP forwarding, and it does not have perl, python3/),
  })
})

test('the certificate must have the name of the member, also through SSH', async () => {
  const named = { ...layoutOn(etcd.inventory, 'a'), clientAddress: 'localhost' }
  const a = throughSsh({ ...etcd.inventory, etcd: { a: named } }).endpoint('a')
  await expect(a.status()).rejects.toMatchObject({ code: 'nameNotInCertificate', silence: undefined })
  await expect(throughSsh().get('a', `${a.url}/version`)).rejects.toThrow(/altnames/)
})

test.each([
  ['https', { route: 'forwarding' }],
  ['http', { silence: 'unknown', fromHost: expect.stringContaining('set etcd.clientAddress') }],
])(
  'with %s, a listener on loopback is tried only if a certificate will identify it',
  async (scheme, expected) => {
    const a = behindGate('a')
    const inventory = { ...lab.inventory, hosts: { ...lab.inventory.hosts, a } }
    const pool = new ConnectionPool(inventory)
    closers.push(() => pool.close())
    // This is 127.0.0.2, written so that it passes for an outer address. The member does not listen on it.
    const url = `${scheme}://[::ffff:7f00:2]:${layoutOn(etcd.inventory, 'a').clientPort}`
    const dialer = createDialer(url, async () => ownHost(pool, inventory, a, new Map()))
    const result = await dialer.connectFromHost(10_000)
    if ('stream' in result) result.stream.destroy()
    expect(result).toMatchObject(expected)
  },
)

test('a refusal counts only if the own host confirms it', async () => {
  await expect(clientOf({}).endpoint('b').status()).rejects.toMatchObject({ silence: 'refused' })
  const b = hostNamed(lab.inventory, 'b')
  const lockedOut = clientOf({ b: { ...b, ssh: { ...b.ssh, user: 'nobody-here' } } }).endpoint('b')
  await expect(lockedOut.status()).rejects.toMatchObject({
    code: 'unreachable',
    silence: 'unknown',
    message: expect.stringMatching(/ECONNREFUSED.*state of the member is unknown.*login failed/),
  })
})

test('a frozen member is known as frozen, on a new and on an old connection', async () => {
  const [old, fresh] = [clientOf({}).endpoint('a'), throughSsh().endpoint('a')]
  await old.status()
  etcd.signal('a', 'SIGSTOP')
  for (const a of [old, fresh, old])
    await expect(a.status({ timeoutMs: 500 })).rejects.toMatchObject({
      code: 'noAnswerInTime',
      silence: 'frozen',
    })
  etcd.signal('a', 'SIGCONT')
  await eventually(() => old.status())
})

test.each([
  ['directly', clientOf.bind(undefined, {})],
  ['through SSH', throughSsh],
])('a member that pauses beyond the first try has answered: %s', async (_, client) => {
  const a = client({ ...etcd.inventory, timeouts: { read: 500 } }).endpoint('a')
  await eventually(() => a.status())
  etcd.signal('a', 'SIGSTOP')
  const onRetry = jest.fn(() => void setTimeout(() => etcd.signal('a', 'SIGCONT'), 1500))
  expect(await a.readThroughQuorum({ onRetry })).toMatchObject({ revision: expect.any(Number) })
  expect(onRetry).toHaveBeenCalledTimes(1)
})

test('a member that stays silent is frozen after one longer try, and gets another only after it has answered', async () => {
  const a = clientOf({}, { ...etcd.inventory, timeouts: { read: 500, retry: 700 } }).endpoint('a')
  const onRetry = jest.fn()
  for (const round of [1, 2]) {
    await eventually(() => a.status())
    etcd.signal('a', 'SIGSTOP')
    await expect(a.status({ onRetry })).rejects.toMatchObject({ code: 'noAnswerInTime' })
    await expect(a.status({ onRetry })).rejects.toMatchObject({ silence: 'frozen' })
    expect(onRetry).toHaveBeenCalledTimes(round)
    etcd.signal('a', 'SIGCONT')
  }
})

test('a member whose SSH link goes silent is unknown, not frozen', async () => {
  const link = await proxyTo(hostNamed(lab.inventory, 'a').ssh.port)
  const knownHosts = join(directory, 'known_hosts')
  writeFileSync(knownHosts, `[127.0.0.1]:${link.port} ${lab.processes['a']?.publicKey}\n`)
  closers.push(() => link.close())
  const a = clientOf(
    { a: behindGate('a', { port: link.port, knownHosts }) },
    { ...etcd.inventory, timeouts: { read: 500 } },
  ).endpoint('a')
  await eventually(() => a.status())
  link.freeze()
  const onRetry = jest.fn()
  await expect(a.status({ onRetry })).rejects.toMatchObject({ code: 'noAnswerInTime', silence: 'unknown' })
  expect(onRetry).not.toHaveBeenCalled()
})

test('a change that had no answer is not sent again', async () => {
  const a = clientOf({}).endpoint('a')
  const key = Buffer.from('once')
  const { revision } = await a.put(key, key)
  etcd.signal('a', 'SIGSTOP')
  await expect(a.put(key, key, { timeoutMs: 300 })).rejects.toMatchObject({
    ambiguous: true,
    silence: 'unknown',
  })
  expect(a.route()).toBe('direct')
  etcd.signal('a', 'SIGCONT')
  expect((await eventually(() => a.readThroughQuorum())).revision).toBeLessThanOrEqual(revision + 1)
})

test.each([
  ['gate', true],
  ['a', true],
  ['a', false],
])('a broken SSH connection to %s is made anew (the bastion forwards: %s)', async (host, forwards) => {
  install('bash')
  allowForwarding('gate', forwards)
  const a = throughSsh().endpoint('a')
  await a.status()
  await lab.processes[host]?.dropConnections()
  await eventually(() => a.status())
  expect(a.route()).toBe('forwarding')
})
