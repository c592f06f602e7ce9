import { spawnSync } from 'node:child_process'
import { afterAll, afterEach, expect, test } from '@jest/globals'
import { createBinaryFinder } from '../../../../lab/programs/binaries.ts'
import { eventually } from '../../../../test/support/until.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { explainEtcd } from '../../access/client/errors.ts'
import { inspectCluster } from '../../quorum/status/inspect.ts'
import { planMembers } from './plan-members.ts'
import { createEtcdPool } from '../../access/client/pool.ts'
import { campaignTest } from '../../../../test/support/breadth.ts'

/** Reproduces mistakes in manual membership changes on real members, and checks how each one is explained. */

const pool = createEtcdPool()
let etcd: EtcdProcesses | undefined
afterEach(async () => {
  await etcd?.end()
  etcd = undefined
})
afterAll(() => pool.close())

async function started(size: number, spares = 1) {
  const running = await startEtcd({ size, spares })
  etcd = running
  const cluster = pool.cluster(running.inventory)
  const peer = (name: string) => `http://127.0.0.1:${running.inventory.etcd[name]?.peerPort}`
  return { running, cluster, peer }
}

/** Waits until the explanation of a line in a member's log matches `meaning`, and returns it. */
function untilSaid(running: EtcdProcesses, name: string, meaning: RegExp): Promise<string> {
  return eventually(async () => {
    const told = running.log(name).split('\n').map(explainEtcd)
    const said = told.find((sentence) => meaning.test(sentence))
    if (said !== undefined) return said
    throw new Error(`${name} does not say so: ${running.log(name).slice(-1000)}`)
  })
}

campaignTest(
  'a member that was added as a voter to a cluster of one stalls it; it is told, with the way out',
  async () => {
    const { running, cluster, peer } = await started(1)
    await cluster.endpoint('a').addMember([peer('b')], false)
    await eventually(async () => {
      const stalled = cluster.endpoint('a').readThroughQuorum({ timeoutMs: 500 })
      await expect(stalled).rejects.toThrow(/no leader|no response|timed out/)
    })
    const seen = await eventually(async () => {
      const now = await inspectCluster(running.inventory, cluster, { hash: false })
      expect(now.voters).toBe(2)
      expect(now.margin).toBeLessThan(0)
      return now
    })
    const { problems } = planMembers(running.inventory, seen, {
      change: 'expand',
      members: [],
      hosts: ['b'],
      names: [],
      size: 0,
      even: true,
    })
    expect(problems.join(' ')).toMatch(
      /added as a voting member but never started.*no quorum until it does.*a=http:\/\/127.0.0.1:\d+.*initial-cluster-state existing/,
    )
    // Follows the advice in the explanation.
    const names = `a=${peer('a')},b=${peer('b')}`
    running.start('b', ['--initial-cluster', names, '--initial-cluster-state', 'existing'])
    await eventually(() => cluster.endpoint('a').readThroughQuorum())
  },
)

campaignTest(
  'a second learner where one member takes one only: that member has another membership from then on',
  async () => {
    const { running, cluster, peer } = await started(3, 2)
    const { leader } = await cluster.endpoint('a').status()
    const { members } = await cluster.endpoint('a').members(true)
    const [odd = ''] = members.flatMap(({ id, name }) => (id === leader ? [] : [name]))
    const others = members.flatMap(({ name }) => (name === odd ? [] : [name]))
    for (const name of others) {
      await running.stop(name)
      running.start(name, ['--max-learners', '2'])
      await eventually(() => cluster.endpoint(odd).readThroughQuorum(), 30_000)
    }
    for (const name of ['d', 'e'])
      await eventually(async () => {
        const [other = ''] = others
        const { members: now } = await cluster.endpoint(other).members(true)
        if (now.some(({ peerUrls }) => peerUrls.includes(peer(name)))) return
        await cluster.endpoint(other).addMember([peer(name)], true)
      }, 30_000)
    const known = async (name: string) => (await cluster.endpoint(name).members(false)).members.length
    await eventually(async () => expect(await Promise.all(others.map(known))).toEqual([5, 5]))
    await cluster.endpoint(odd).readThroughQuorum()
    expect(await known(odd)).toBe(4)
  },
)

test('a new member exits if its initial cluster differs from the membership', async () => {
  const { running, cluster, peer } = await started(3)
  await eventually(() => cluster.endpoint('a').addMember([peer('d')], true), 30_000)
  running.start('d', ['--initial-cluster', `a=${peer('a')},d=${peer('d')}`])
  expect(running.log('d')).not.toContain('"msg":"ready to serve client requests"')
  expect(await untilSaid(running, 'd', /initial cluster/)).toMatch(
    /differs from the current membership\. Use the one that `member add` returned/,
  )
})

test('the data of a removed member: etcd exits, often with exit code 0', async () => {
  const { running, cluster } = await started(3)
  const member = (await cluster.endpoint('a').members(true)).members.find(({ name }) => name === 'c')
  await running.stop('c')
  await eventually(() => cluster.endpoint('a').removeMember(member?.id ?? ''), 30_000)
  const { etcd: program } = await createBinaryFinder().etcd('3.6')
  const layout = running.inventory.etcd['c']
  const urls = [layout?.clientPort, layout?.peerPort].map((port) => `http://127.0.0.1:${port}`)
  const [client = '', peer = ''] = urls
  const ended = spawnSync(
    program,
    [
      '--name',
      'c',
      '--data-dir',
      layout?.dataDir ?? '',
      '--initial-cluster',
      `c=${peer}`,
      '--listen-client-urls',
      client,
      '--advertise-client-urls',
      client,
      '--listen-peer-urls',
      peer,
      '--initial-advertise-peer-urls',
      peer,
    ],
    { encoding: 'utf8', timeout: 30_000 },
  )
  expect(ended.stderr).toMatch(/data-dir used by this member must be removed/)
  // The exit code depends on which part of etcd stops first: 0 does not mean success, and 1 does not mean a crash.
  expect([0, 1]).toContain(ended.status)
  expect(explainEtcd(ended.stderr)).toMatch(/The data belongs to a removed member\. Move the directory aside/)
})

// Only the existing leader knows how far the follower had got. A new leader would not notice the data loss.
test('a follower that starts without its data crashes, and must be replaced', async () => {
  const { running, cluster } = await started(3)
  const { leader } = await cluster.endpoint('a').status()
  const { members } = await cluster.endpoint('a').members(true)
  const follower = members.find(({ id }) => id !== leader)?.name ?? ''
  await running.stop(follower)
  const dataDir = `${running.inventory.etcd[follower]?.dataDir}-empty`
  running.start(follower, ['--data-dir', dataDir, '--initial-cluster-state', 'existing'])
  expect(await untilSaid(running, follower, /acknowledged/)).toMatch(
    /older than the writes it had acknowledged.*replace it/,
  )
})
