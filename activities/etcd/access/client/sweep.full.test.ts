import { afterAll, beforeAll, expect, jest, test } from '@jest/globals'
import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import { eventually } from '../../../../test/support/until.ts'
import { openChannel } from './channel.ts'
import { etcdEndpoint } from './endpoint.ts'
import { createEtcdPool } from './pool.ts'
import { sweep } from './sweep.ts'
import { createDialer, type MemberDialer } from './way.ts'

let etcd: EtcdProcesses
const pool = createEtcdPool()
const cluster = () => ({ ...etcd.inventory, timeouts: { read: 1000 } })
const ask = () => sweep(cluster(), pool.cluster(cluster()))

beforeAll(async () => {
  etcd = await startEtcd({ size: 3 })
})

afterAll(async () => {
  pool.close()
  await etcd.end()
})

test('a leader that pauses is slow and not down, and all answers are from after the election', async () => {
  const leader = await eventually(async () => {
    const seats = await ask()
    expect(seats).toMatchObject(seats.map(() => ({ reads: true, retried: false })))
    return seats.find(({ status }) => status?.leader === status?.memberId)?.host ?? ''
  })
  const other = pool.cluster(cluster()).endpoint(leader === 'a' ? 'b' : 'a')
  const before = await other.status()
  etcd.signal(leader, 'SIGSTOP')
  const asked = ask()
  // By the time this call times out, the sweep's first attempt has timed out too.
  await expect(pool.cluster(cluster()).endpoint(leader).status({ timeoutMs: 1200 })).rejects.toMatchObject({
    code: 'noAnswerInTime',
  })
  await eventually(async () => expect(['0', before.leader]).not.toContain((await other.status()).leader))
  etcd.signal(leader, 'SIGCONT')
  const seats = await asked
  expect(seats.map(({ failure }) => failure)).toEqual([undefined, undefined, undefined])
  expect(new Set(seats.map(({ status }) => status?.leader)).size).toBe(1)
  const paused = seats.find(({ host }) => host === leader)
  expect(paused).toMatchObject({ retried: true, reads: true, clusterVersion: '3.6.0' })
  expect(paused?.answerMs).toBeGreaterThan(1000)
})

test('a read through SSH is retried if the whole host pauses, and SSH with it', async () => {
  const { url } = pool.cluster(cluster()).endpoint('a')
  const direct = createDialer(url)
  const way: MemberDialer = {
    connect: async (ms) => ({ ...(await direct.connect(ms)), route: 'forwarding' }),
    connectFromHost: async () => ({ silence: 'unknown' }),
    noteAnswer: () => undefined,
  }
  const channel = openChannel({ host: 'a', url, way })
  const endpoint = etcdEndpoint({
    host: 'a',
    url,
    channel,
    clusterVersion: async () => undefined,
    timeouts: timeoutsOf(cluster()),
  })
  await endpoint.status()
  const resume = jest.fn(() => etcd.signal('a', 'SIGCONT'))
  etcd.signal('a', 'SIGSTOP')
  await endpoint.status({ onRetry: resume }).finally(() => (channel.close(), etcd.signal('a', 'SIGCONT')))
  expect(resume).toHaveBeenCalledTimes(1)
})

test('a member without a leader ends the second try of a read at once', async () => {
  await Promise.all([etcd.stop('b'), etcd.stop('c')])
  const a = pool.cluster(cluster()).endpoint('a')
  await eventually(async () => expect((await a.status()).leader).toBe('0'))
  await expect(a.readThroughQuorum()).rejects.toMatchObject({ code: 'noLeader' })
  expect((await a.members(false)).members).toHaveLength(3)
})
