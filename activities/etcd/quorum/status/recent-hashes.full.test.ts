import { afterAll, beforeAll, beforeEach, expect, jest, test } from '@jest/globals'
import { eventually } from '../../../../test/support/until.ts'
import { type EtcdProcesses, startEtcd } from '../../../../test/support/etcd-processes.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { EtcdCluster } from '../../access/client/cluster.ts'
import { createEtcdPool } from '../../access/client/pool.ts'
import { inspectWithData } from './as-it-is.ts'
import { inspect } from './inspect.ts'

/** Counts the hashes that three real members compute. Each hash advances the clock by 10 ms. */

const pool = createEtcdPool()
let etcd: EtcdProcesses
let nowMs = 0
let hashes = 0
/** The host whose hash is altered in transit. test/process/wrong-data covers a member with incorrect data. */
let wrongHost = ''

beforeAll(async () => {
  etcd = await startEtcd({ size: 3 })
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs)
})
beforeEach(() => {
  nowMs += 60_000
  hashes = 0
  wrongHost = ''
})
afterAll(async () => {
  jest.restoreAllMocks()
  pool.close()
  await etcd.end()
})

const counting = (cluster: EtcdCluster): EtcdCluster => ({
  ...cluster,
  endpoint: (host) => ({
    ...cluster.endpoint(host),
    async hash(...asked) {
      const answer = await cluster.endpoint(host).hash(...asked)
      hashes++
      nowMs += 10
      return host === wrongHost ? { ...answer, hash: answer.hash + 1 } : answer
    },
  }),
})

const progress = jest.fn()

const contextOf = (run: string, step = 'guarded') =>
  ({
    step,
    progress,
    run: { key: run },
    inventory: { file: 'inventory.yaml', clusters: { test: etcd.inventory } },
    cluster: () => counting(pool.cluster(etcd.inventory)),
  }) as unknown as ActionContext

let steps = 0
const step = (input = {}, path = `step-${++steps}`) =>
  inspect.prepare({ cluster: 'test', ...input }).run(contextOf('one', path))
const guard = async (run = 'one') => (await inspectWithData(contextOf(run), 'test')).held.outcome

test('a guard relies on an inspection for twenty times as long as it took', async () => {
  await step()
  nowMs += 599
  expect([await guard(), hashes]).toEqual(['same', 3])
  nowMs += 1
  expect([await guard(), hashes]).toEqual(['same', 6])
})

test('an inspection always compares', async () => {
  await guard()
  await step()
  await step()
  expect(hashes).toBe(9)
})

test('unless it may rely on an earlier step', async () => {
  await step()
  await step({ recent: true })
  expect(hashes).toBe(3)
})

test('a gate that waits hashes for a twentieth of the time, and so still finds wrong data', async () => {
  for (let poll = 0; poll < 5; poll++) await step({}, 'gate')
  expect(hashes).toBe(3)
  wrongHost = 'b'
  nowMs += 600
  expect(await step({}, 'gate')).toMatchObject({ differing: ['b'] })
})

test('the guard of another run compares again', async () => {
  await step()
  wrongHost = 'b'
  expect(await guard('two')).toBe('different')
})

test('a guard forgets equal hashes once an inspection has found different ones', async () => {
  expect(await guard()).toBe('same')
  wrongHost = 'b'
  expect(await step()).toMatchObject({ differing: ['b'] })
  expect(await guard()).toBe('different')
})

test('a removal never relies on an earlier comparison', async () => {
  await step()
  wrongHost = 'b'
  expect((await inspectWithData(contextOf('one'), 'test', [], 'none')).held.outcome).toBe('different')
})

test('a guard compares again after somebody else has defragmented a member', async () => {
  await step()
  await pool.cluster(etcd.inventory).endpoint('b').defragment()
  wrongHost = 'b'
  expect(await guard()).toBe('different')
})

test('a guard compares again after somebody else has restarted a member', async () => {
  await step()
  await etcd.stop('b')
  etcd.start('b')
  await eventually(() => pool.cluster(etcd.inventory).endpoint('b').readThroughQuorum())
  wrongHost = 'b'
  expect(await guard()).toBe('different')
})

test('a guard reports which member it is waiting for, and clears that once it has the hashes', async () => {
  progress.mockClear()
  await guard()
  const hashing = (done: number) => ({
    text: expect.stringMatching(/^hashing the keys of /),
    done,
    total: 3,
    unit: 'members',
  })
  expect(progress.mock.calls.flat()).toEqual([hashing(0), hashing(1), hashing(2), { text: '' }])
})

test('a guard compares again when a voter has gone', async () => {
  await step()
  await etcd.stop('c')
  expect([await guard(), hashes]).toEqual(['same', 5])
})
