import { spawnSync } from 'node:child_process'
import { cpSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, expect, test } from '@jest/globals'
import { createBinaryFinder, type EtcdBinaries, type EtcdMinor } from '../../../../lab/programs/binaries.ts'
import { createEtcdClient } from '../../../../lab/etcd-client.ts'
import { eventually } from '../../../../test/support/until.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { type Identity, readIdentity } from '../../access/host/wal-head.ts'
import { explainEtcd } from '../../access/client/errors.ts'
import { inspectCluster } from '../../quorum/status/inspect.ts'
import { createEtcdPool } from '../../access/client/pool.ts'
import { restoreToken } from './restore-stage.ts'
import { campaignTest, sampled } from '../../../../test/support/breadth.ts'

/** Reproduces mistakes in manual restores and forced recoveries on real etcd. Quorate avoids or detects each one. */

const pool = createEtcdPool()
let etcd: EtcdProcesses | undefined
let programs: EtcdBinaries
afterEach(async () => {
  await etcd?.end()
  etcd = undefined
})
afterAll(() => pool.close())

async function started(size: number, minor: EtcdMinor = '3.6', spares = 0) {
  programs = await createBinaryFinder().etcd(minor)
  const running = await startEtcd({ size, minor, spares })
  etcd = running
  const names = Object.keys(running.inventory.members)
  const cluster = pool.cluster(running.inventory)
  const dataDir = (name: string): string => running.inventory.etcd[name]?.dataDir ?? ''
  const peer = (name: string): string => `http://127.0.0.1:${running.inventory.etcd[name]?.peerPort}`
  const client = (name: string) => createEtcdClient(`127.0.0.1:${running.inventory.etcd[name]?.clientPort}`)
  const put = async (name: string, key: string) => {
    const asked = client(name)
    try {
      return await asked.put(key, 'x', 2000)
    } finally {
      asked.close()
    }
  }
  const stopAll = async () => {
    for (const name of names) await running.stop(name)
  }
  /** Restores one member's data from a snapshot with the given cluster token, as an operator would do manually. */
  const restore = (name: string, snapshot: string, token: string): string => {
    const to = `${dataDir(name)}-${token.replace(/\W/g, '')}`
    const all = names.map((each) => `${each}=${peer(each)}`).join(',')
    run(programs.etcdutl ?? '', [
      'snapshot',
      'restore',
      snapshot,
      '--data-dir',
      to,
      '--name',
      name,
      '--initial-cluster',
      all,
      '--initial-cluster-token',
      token,
      '--initial-advertise-peer-urls',
      peer(name),
    ])
    return to
  }
  const snapshotOf = (name: string): string => {
    const file = `${dataDir(name)}.snapshot.db`
    run(programs.etcdctl, [
      `--endpoints=127.0.0.1:${running.inventory.etcd[name]?.clientPort}`,
      'snapshot',
      'save',
      file,
    ])
    return file
  }
  return { running, cluster, names, dataDir, peer, put, stopAll, restore, snapshotOf }
}

function run(program: string, argv: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, [...argv], { encoding: 'utf8', timeout: 30_000 })
  if (status !== 0) throw new Error(`${program} ${argv.join(' ')}: ${stderr}`)
  return stdout
}

/** Returns the explanations for the lines of a log. */
const told = (log: string): readonly string[] => log.split('\n').map(explainEtcd)

function identityIn(dataDir: string): Identity {
  const wal = join(dataDir, 'member/wal')
  const segment = readdirSync(wal).find((name) => name.endsWith('.wal')) ?? ''
  const identity = readIdentity(readFileSync(join(wal, segment)).subarray(0, 1024))
  if (!identity) throw new Error(`${dataDir} does not say whose it is.`)
  return identity
}

campaignTest(
  'a new token separates a restored cluster from its old members, and the old token does not',
  async () => {
    const { running, cluster, names, dataDir, put, stopAll, restore, snapshotOf } = await started(3)
    await put('a', 'before')
    const snapshot = snapshotOf('a')
    for (let more = 0; more < 20; more++) await put('a', `after-${more}`)
    await stopAll()
    const old = identityIn(dataDir('a'))

    // A manual restore with the old cluster token.
    const same = new Map(names.map((name) => [name, restore(name, snapshot, 'test')]))
    expect(identityIn(same.get('a') ?? '')).toEqual(old)
    for (const name of ['a', 'b']) running.start(name, ['--data-dir', same.get(name) ?? ''])
    await eventually(() => cluster.endpoint('a').readThroughQuorum())
    const heard = running.log('c').length
    running.start('c')
    // The old member c joins with its old data, and forms a quorum with one of the new members.
    await eventually(async () =>
      expect(running.log('c').slice(heard)).toMatch(/established TCP streaming|peer became active/),
    )
    await running.stop('b')
    await eventually(async () =>
      expect(await put('a', 'witnessed by the dead')).toMatchObject({ kind: 'acknowledged' }),
    )
    expect(running.log('c').slice(heard)).not.toContain('cluster ID mismatch')
    await stopAll()

    // The same restore with the token that etcd.restore uses.
    const token = restoreToken({ run: { id: 'r', key: 'r', runbook: 'test', hash: '', cluster: 'test' } })
    const own = new Map(names.map((name) => [name, restore(name, snapshot, token)]))
    const made = identityIn(own.get('a') ?? '')
    expect(made.clusterId).not.toBe(old.clusterId)
    expect(made.memberId).not.toBe(old.memberId)
    for (const name of ['a', 'b']) running.start(name, ['--data-dir', own.get(name) ?? ''])
    await eventually(() => cluster.endpoint('a').readThroughQuorum())
    const since = running.log('c').length
    running.start('c')
    await eventually(async () =>
      expect(told(running.log('c').slice(since)).join(' ')).toMatch(
        /member of a different cluster is listening.*Move that data directory aside and rejoin/,
      ),
    )
    const { byName } = await inspectCluster(running.inventory, cluster, { hash: false })
    expect(byName).toMatchObject({ a: { healthy: true }, b: { healthy: true }, c: { healthy: false } })
    await running.stop('b')
    expect(await put('a', 'not with that one')).not.toMatchObject({ kind: 'acknowledged' })

    // Follows the advice.
    await running.stop('c')
    running.start('b', ['--data-dir', own.get('b') ?? ''])
    running.start('c', ['--data-dir', own.get('c') ?? ''])
    await eventually(async () =>
      expect(await inspectCluster(running.inventory, cluster, {})).toMatchObject({
        healthy: true,
        agree: true,
      }),
    )
  },
)

test('the data of a stopped member on another host is recognised', async () => {
  const { running, dataDir, put } = await started(3)
  await put('a', 'k')
  for (const name of ['b', 'c']) await running.stop(name)
  const copy = `${dataDir('c')}-of-b`
  cpSync(dataDir('b'), copy, { recursive: true })
  running.start('c', ['--data-dir', copy])
  await eventually(async () =>
    expect(told(running.log('c')).join(' ')).toMatch(
      /running with another member's data\. Stop it and move that data directory aside/,
    ),
  )
})

// Two members have the ID of b, so messages for one reach the other. The copy crashes when it learns the index of b. It
// may or may not log a message for c before that. Both logs must lead to the same explanation.
test('the data of a running member on another host is recognised, and its own data repairs it', async () => {
  const { running, cluster, dataDir, put } = await started(3)
  await put('a', 'k')
  for (const name of ['b', 'c']) await running.stop(name)
  const copy = `${dataDir('c')}-of-b`
  cpSync(dataDir('b'), copy, { recursive: true })
  running.start('b')
  await eventually(() => cluster.endpoint('b').readThroughQuorum())
  running.start('c', ['--data-dir', copy])
  await eventually(async () =>
    expect(told(running.log('c')).join(' ')).toMatch(
      /with (another member's data|data from another member)\. Stop it/,
    ),
  )
  await running.stop('c')
  running.start('c')
  await eventually(async () =>
    expect(await inspectCluster(running.inventory, cluster, {})).toMatchObject({
      healthy: true,
      agree: true,
    }),
  )
})

test.each<[EtcdMinor]>(sampled([['3.7'], ['3.5']]))(
  'etcd %s with restored data and an old separate log mixes both or crashes',
  async (minor) => {
    const { running, cluster, dataDir, put, stopAll, restore, snapshotOf } = await started(1, minor)
    for (let more = 0; more < 5; more++) await put('a', `before-${more}`)
    const snapshot = snapshotOf('a')
    const { revision } = await cluster.endpoint('a').status()
    await stopAll()
    const to = restore('a', snapshot, 'fresh')
    const since = running.log('a').length
    running.start('a', ['--data-dir', to, '--wal-dir', join(dataDir('a'), 'member/wal')])
    const outcome = await eventually(async () => {
      const said = told(running.log('a').slice(since)).find((each) =>
        each.includes('come from different backups'),
      )
      if (said !== undefined) return said
      const status = await cluster.endpoint('a').status()
      await cluster.endpoint('a').readThroughQuorum()
      return status
    })
    if (minor === '3.7') {
      expect(outcome).toMatch(/Move aside the data directory and the wal-dir, if there is one/)
      return
    }
    // etcd runs as the old cluster, and has applied every entry of the old log again.
    expect(outcome).toMatchObject({ clusterId: identityIn(dataDir('a')).clusterId })
    expect(outcome).not.toMatchObject({ clusterId: identityIn(to).clusterId })
    expect((await cluster.endpoint('a').status()).revision).toBeGreaterThan(revision)
  },
)

test('--force-new-cluster on the data of a learner crashes, and the advice names the right data', async () => {
  const { running, cluster, peer } = await started(1, '3.7', 1)
  await cluster.endpoint('a').addMember([peer('b')], true)
  running.start('b')
  await eventually(async () =>
    expect(await cluster.endpoint('b').status()).toMatchObject({ isLearner: true }),
  )
  for (const name of ['a', 'b']) await running.stop(name)
  const since = running.log('b').length
  running.start('b', ['--force-new-cluster'])
  await eventually(async () =>
    expect(told(running.log('b').slice(since)).join(' ')).toMatch(
      /Use the data of a voting member, or a snapshot/,
    ),
  )
})

test('--force-new-cluster keeps the peer URL in the data and ignores the flag', async () => {
  const { running, cluster, peer, put } = await started(1)
  await put('a', 'k')
  const local = peer('a').replace('127.0.0.1', 'localhost')
  const { memberId } = await cluster.endpoint('a').status()
  const endpoints = `--endpoints=127.0.0.1:${running.inventory.etcd['a']?.clientPort}`
  run(programs.etcdctl, [endpoints, 'member', 'update', memberId, `--peer-urls=${local}`])
  // The last entry may not be known as committed yet, and --force-new-cluster drops such entries.
  for (const key of ['one', 'two']) await put('a', key)
  await running.stop('a')
  running.start('a', ['--force-new-cluster', '--initial-advertise-peer-urls', peer('a')])
  await eventually(() => cluster.endpoint('a').readThroughQuorum())
  const { members } = await cluster.endpoint('a').members(true)
  expect(members).toMatchObject([{ id: memberId, peerUrls: [local] }])
})
