import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { spawnSync } from 'node:child_process'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { Cluster, ClientAuth } from '../../../../dsl/inventory/inventory.ts'
import { createBinaryFinder } from '../../../../lab/programs/binaries.ts'
import { eventually } from '../../../../test/support/until.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { layoutOn } from './look-up.ts'
import type { EtcdEndpoint } from './cluster.ts'
import { openChannel } from './channel.ts'
import { createEtcdPool } from './pool.ts'
import { tokenKeeper } from './token.ts'
import { clientUrl, peerUrl } from '../../../../dsl/etcd/layout.ts'
import { campaignTest } from '../../../../test/support/breadth.ts'

let etcd: EtcdProcesses
let directory: string
const auth: ClientAuth = { user: 'root', password: 'env:QUORATE_TEST_PASSWORD' }

beforeAll(async () => {
  process.env['QUORATE_TEST_PASSWORD'] = 'secret'
  directory = mkdtempSync(join(tmpdir(), 'quorate-token-'))
  etcd = await startEtcd({ size: 3, spares: 1 })
  await enableAuth(etcd)
})

afterAll(async () => {
  delete process.env['QUORATE_TEST_PASSWORD']
  await etcd?.end()
  rmSync(directory, { recursive: true, force: true })
})

async function etcdctl({ inventory }: EtcdProcesses, ...words: readonly string[]): Promise<void> {
  const { etcdctl: program } = await createBinaryFinder().etcd('3.6')
  const endpoints = `--endpoints=${clientUrl(layoutOn(inventory, 'a'))}`
  const { status, stderr } = spawnSync(program, [endpoints, ...words], { encoding: 'utf8' })
  if (status !== 0) throw new Error(stderr)
}

async function enableAuth(cluster: EtcdProcesses): Promise<void> {
  await etcdctl(cluster, 'user', 'add', 'root:secret')
  await etcdctl(cluster, 'user', 'grant-role', 'root', 'root')
  await etcdctl(cluster, 'auth', 'enable')
}

async function withPool<Value>(
  given: ClientAuth | undefined,
  use: (at: (host: string) => EtcdEndpoint) => Promise<Value>,
): Promise<Value> {
  const pool = createEtcdPool()
  const cluster: Cluster = { ...etcd.inventory, ...(given && { auth: given }) }
  const seen = pool.cluster(cluster)
  try {
    return await use((host) => seen.endpoint(host))
  } finally {
    pool.close()
  }
}

test('a call without a user explains what is missing', async () => {
  expect(await withPool(undefined, (at) => at('a').usesAuth())).toBe(true)
  const failed = withPool(undefined, (at) => at('a').readThroughQuorum())
  await expect(failed).rejects.toMatchObject({ code: 'notAuthenticated' })
  await expect(failed).rejects.toThrow('Set them under `auth`')
})

test('with a user every member answers, for reads, alarms, hashes and changes', async () => {
  await withPool(auth, async (at) => {
    for (const host of ['a', 'b', 'c']) {
      const { revision } = await at(host).readThroughQuorum()
      await at(host).alarms()
      await at(host).hash(revision)
      expect((await at(host).members(true)).members).toHaveLength(3)
    }
    await at('a').compact((await at('a').readThroughQuorum()).revision)
  })
})

test('an invalid token is renewed, and only once for parallel calls', async () => {
  await withPool(auth, async (at) => {
    await at('a').readThroughQuorum()
    const before = await logEndOf(at('a'))
    await etcdctl(etcd, '--user=root:secret', 'auth', 'disable')
    await etcdctl(etcd, 'auth', 'enable')
    await Promise.all(Array.from({ length: 20 }, () => at('a').readThroughQuorum()))
    // Linearizable reads do not append to the Raft log. Only logins and the two auth changes do.
    expect((await logEndOf(at('a'))) - before).toBeLessThan(10)
  })
})

campaignTest(
  'a token of a cluster with a longer log does not silence a member, nor hide a refused password',
  async () => {
    const young = await startEtcd({ size: 1, token: 'young' })
    const pool = createEtcdPool()
    try {
      await enableAuth(young)
      const layouts = { ...etcd.inventory.etcd, d: layoutOn(young.inventory, 'a') }
      const both = pool.cluster({ ...etcd.inventory, etcd: layouts, auth })
      await withPool(auth, async (at) => {
        for (let entry = 0; entry < 50; entry++) await at('a').lengthenLog()
      })
      const old = await both.endpoint('a').status()
      const other = await both.endpoint('d').status()
      expect(other.raftIndex).toBeLessThan(50)
      expect(other.clusterId).not.toBe(old.clusterId)
      expect((await both.endpoint('a').status()).clusterId).toBe(old.clusterId)

      const restored = pool.cluster({ ...etcd.inventory, name: 'restored', etcd: layouts, auth })
      await restored.endpoint('a').status()
      process.env['QUORATE_TEST_PASSWORD'] = 'rotated'
      await expect(restored.endpoint('d').status()).rejects.toMatchObject({ code: 'wrongPassword' })
    } finally {
      process.env['QUORATE_TEST_PASSWORD'] = 'secret'
      pool.close()
      await young.end()
    }
  },
)

test('such a token does not hide that a member has no leader', async () => {
  const young = await startEtcd({ size: 1, spares: 1, token: 'young' })
  const pool = createEtcdPool()
  try {
    await enableAuth(young)
    const urls = `--peer-urls=${peerUrl(layoutOn(young.inventory, 'b'))}`
    await etcdctl(young, '--user=root:secret', 'member', 'add', 'b', urls)
    const layouts = { ...etcd.inventory.etcd, d: layoutOn(young.inventory, 'a') }
    const both = pool.cluster({ ...etcd.inventory, etcd: layouts, auth })
    await withPool(auth, async (at) => {
      for (let entry = 0; entry < 50; entry++) await at('a').lengthenLog()
    })
    await both.endpoint('a').status()
    await eventually(() => expect(both.endpoint('d').status()).rejects.toMatchObject({ code: 'noLeader' }))
  } finally {
    pool.close()
    await young.end()
  }
})

test('a call that etcd holds beyond its deadline has timed out, also if the worker was busy then', async () => {
  const channel = openChannel({ host: 'a', url: clientUrl(layoutOn(etcd.inventory, 'a')) })
  try {
    await channel.call('Authenticate', { name: 'root', password: 'secret' }, { timeoutMs: 5000 })
    const held = channel.call('Status', {}, { timeoutMs: 300, token: 'fromAnotherCluster.999999' })
    setTimeout(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 600), 100)
    await expect(held).rejects.toMatchObject({ code: 'noAnswerInTime' })
  } finally {
    channel.close()
  }
})

test('a wrong password fails at once', async () => {
  process.env['QUORATE_TEST_WRONG'] = 'guess'
  const failed = withPool({ ...auth, password: 'env:QUORATE_TEST_WRONG' }, (at) =>
    at('a').readThroughQuorum(),
  )
  await expect(failed).rejects.toMatchObject({ code: 'wrongPassword' })
  await expect(failed).rejects.toThrow('Fix `auth`')
  delete process.env['QUORATE_TEST_WRONG']
})

test.each([['secret\n'], ['secret\r\n']])('the password may be in a file: %j', async (text) => {
  const file = join(directory, 'password')
  writeFileSync(file, text)
  const read = withPool({ ...auth, password: `file:${file}` }, (at) => at('a').readThroughQuorum())
  expect((await read).revision).toBeGreaterThan(0)
})

test.each([
  ['env:QUORATE_TEST_NOT_SET', /QUORATE_TEST_NOT_SET \(clusters\.test\.auth\.password .*is not set/],
  ['file:/nowhere/password', /\/nowhere\/password \(clusters\.test\.auth\.password .*ENOENT/],
])('a missing password in %s is refused with its place', async (password, message) => {
  await expect(withPool({ ...auth, password }, (at) => at('a').readThroughQuorum())).rejects.toMatchObject({
    name: 'InputError',
    message: expect.stringMatching(message),
  })
})

test('a learner accepts no logins, but accepts the token of a voter', async () => {
  await withPool(auth, async (at) => {
    await at('a').readThroughQuorum()
    const layout = layoutOn(etcd.inventory, 'd')
    await eventually(() => at('a').addMember([peerUrl(layout)], true))
    etcd.start('d')
    await eventually(async () => expect((await at('d').status()).isLearner).toBe(true))
    await expect(at('d').alarms()).rejects.toMatchObject({ code: 'askedALearner' })
  })
})

test('a token is also found if a voter is down', async () => {
  const open = (host: string) => openChannel({ host, url: clientUrl(layoutOn(etcd.inventory, host)) })
  const [down, voter, learner] = [open('b'), open('a'), open('d')]
  await etcd.stop('b')
  try {
    const keeper = tokenKeeper('test', auth, () => [down, learner, voter])
    await eventually(async () =>
      expect(await keeper.renew(learner, undefined, { timeoutMs: 5000 })).toMatch(/\S/),
    )
  } finally {
    for (const channel of [down, voter, learner]) channel.close()
    etcd.start('b')
  }
})

test('a member without a quorum still returns its status to a user with a token', async () => {
  await withPool(auth, async (at) => {
    // b has just been restarted, so an election may be running.
    await eventually(() => at('a').readThroughQuorum())
    await Promise.all(['b', 'c'].map((name) => etcd.stop(name)))
    expect((await at('a').status()).memberId).toMatch(/^[0-9a-f]+$/)
    await expect(at('a').readThroughQuorum()).rejects.toMatchObject({
      code: expect.stringMatching(/noLeader|timedOut/),
    })
  })
})

/** Returns the Raft index, which grows with every login because logins go through the Raft log. */
const logEndOf = async (endpoint: EtcdEndpoint): Promise<number> => (await endpoint.status()).raftIndex
