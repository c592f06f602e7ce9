import { afterAll, beforeAll, beforeEach, describe, expect, test } from '@jest/globals'
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Availability } from '../../views/availability.ts'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import type { Json } from '../../dsl/program/program.ts'
import { createBinaryFinder } from '../../lab/programs/binaries.ts'
import { startEtcd, type EtcdProcesses } from '../../test/support/etcd-processes.ts'
import type { MonitorDetails } from '../../workflows/contract/ports.ts'
import type { Environment } from '../../activities/engine/action/environment.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { createEtcdPool } from '../../activities/etcd/access/client/pool.ts'
import { monitorCluster } from './monitor.ts'
import { memoryRecord } from '../../test/support/memory-record.ts'
import { clientUrl } from '../../dsl/etcd/layout.ts'

/** Monitors a real cluster and measures its availability. */

let etcd: EtcdProcesses
const record = memoryRecord()
let environment: Environment
const pool = createEtcdPool()
let inventory: Cluster
beforeAll(async () => {
  etcd = await startEtcd({ size: 3 })
  environment = createEnvironment({
    loadInventory: () =>
      Promise.resolve({ file: 'inventory.yaml', hosts: {}, clusters: { test: inventory } }),
    record,
  })
})
beforeEach(() => {
  inventory = etcd.inventory
})
afterAll(async () => {
  pool.close()
  await environment.close()
  await etcd.end()
})

async function etcdctl(...words: readonly string[]): Promise<void> {
  const programs = await createBinaryFinder().etcd('3.6')
  const through = clientUrl(etcd.inventory.etcd['a'] ?? fail())
  await promisify(execFile)(programs.etcdctl, ['--endpoints', through, ...words])
}

function fail(): never {
  throw new Error('There is no member a.')
}

const run = { id: 'run-1', key: 'k', runbook: 'r', hash: 'h', cluster: 'test' }
const key = Buffer.from('quorate/probe/run-1')
const isThere = async (): Promise<boolean> =>
  (await pool.cluster(etcd.inventory).endpoint('a').key(key)) !== undefined

/** Starts the activity. `end` stops it. */
function begin(
  options: { readonly probe?: boolean; readonly said?: Json; readonly before?: Availability } = {},
) {
  const { probe = true, said, before } = options
  const over = new AbortController()
  const beats: MonitorDetails[] = []
  const ending = { continues: false }
  const ended = monitorCluster({ run, cluster: 'test', probe, ...(before ? { before } : {}) }, environment, {
    signal: over.signal,
    continues: () => ending.continues,
    said,
    heartbeat: (details) => void beats.push(details as unknown as MonitorDetails),
  })
  const last = () => beats.at(-1)
  return {
    last,
    async until(what: string, holds: (details: MonitorDetails) => boolean): Promise<MonitorDetails> {
      for (const startMs = Date.now(); ; await new Promise((done) => setTimeout(done, 50))) {
        const details = last()
        if (details && holds(details)) return details
        if (Date.now() - startMs > 30_000) throw new Error(`Waited for ${what}: ${JSON.stringify(details)}`)
      }
    },
    end(continues = false) {
      ending.continues = continues
      over.abort(new Error('over'))
      return ended
    },
  }
}

const written = (count: number) => (details: MonitorDetails) =>
  (details.availability?.writes.acknowledged ?? 0) >= count &&
  (details.availability?.reads.acknowledged ?? 0) >= count

describe('the probe', () => {
  test('says that it measured nothing for a custom kind', async () => {
    inventory = { ...etcd.inventory, kind: 'redis' }
    const probe = begin()
    await probe.until('a heartbeat', () => true)
    expect(await probe.end()).toMatchObject({ stopped: 'this kind of cluster has no probe' })
  })

  test('measures how long the quorum was lost, and deletes its key', async () => {
    const probe = begin()
    await probe.until('the first answers', written(10))
    expect(await isThere()).toBe(true)
    const frozenMs = Date.now()
    for (const name of ['a', 'b']) etcd.signal(name, 'SIGSTOP')
    await new Promise((done) => setTimeout(done, 2500))
    for (const name of ['a', 'b']) etcd.signal(name, 'SIGCONT')
    const lasted = Date.now() - frozenMs
    const before = probe.last()?.availability?.writes.acknowledged ?? 0
    await probe.until('answers afterwards', written(before + 10))
    const measured = await probe.end()
    const { writes, reads } = measured ?? {}
    expect(measured).toMatchObject({ cluster: 'test' })
    for (const { longestGapMs = 0, longestGapAtMs = 0, unavailableMs = 0 } of [{ ...writes }, { ...reads }]) {
      expect(longestGapMs).toBeGreaterThan(lasted - 400 - (measured?.notMeasuredMs ?? 0))
      expect(longestGapMs).toBeLessThan(lasted + 8000)
      expect(Math.abs(longestGapAtMs - frozenMs)).toBeLessThan(1000 + (measured?.notMeasuredMs ?? 0))
      expect(unavailableMs).toBeGreaterThanOrEqual(longestGapMs)
    }
    expect(Object.keys(writes?.failed ?? {})).toContain('noAnswerInTime')
    expect(await isThere()).toBe(false)
    expect(record.named('run.measured')).toMatchObject([
      { run: 'k', workflow: 'run-1', data: { availability: { cluster: 'test' } } },
    ])
  })

  test('counts failed requests to a stopped member, but no gap', async () => {
    const probe = begin()
    await probe.until('the first answers', written(5))
    await etcd.stop('c')
    const { availability } = await probe.until(
      'a member that does not answer',
      (details) => (details.availability?.writes.failed['unreachable'] ?? 0) > 3,
    )
    expect(availability?.writes.unavailableMs).toBe(0)
    const { members } = await probe.until('it to be seen', ({ members: seen = [] }) =>
      seen.some(({ unreachableSinceMs }) => unreachableSinceMs !== undefined),
    )
    expect(members?.map(({ name, reachable, healthy }) => [name, reachable, healthy])).toEqual([
      ['a', true, true],
      ['b', true, true],
      ['c', false, false],
    ])
    etcd.start('c')
    await probe.until('it to be well again', ({ members: seen = [] }) => seen.every(({ healthy }) => healthy))
    await probe.end()
  })

  test('continues after a worker ended, and reports the time without measurements', async () => {
    const first = begin()
    const said = await first.until('the first answers', written(5))
    expect((await first.end(true))?.sinceMs).toBe(said.availability?.sinceMs)
    expect(await isThere()).toBe(true)
    const count = said.availability?.writes.acknowledged ?? 0
    const second = begin({ said: JSON.parse(JSON.stringify(said)) as Json })
    await second.until('more answers', written(count + 5))
    const measured = await second.end()
    expect(measured?.sinceMs).toBe(said.availability?.sinceMs)
    expect(measured?.notMeasuredMs).toBeGreaterThan(0)
    expect(await isThere()).toBe(false)
  })

  test('stops with a reason if it must not write the key, and still watches the members', async () => {
    const asRoot = ['--user', 'root:secret']
    await etcdctl('user', 'add', 'root:secret')
    await etcdctl('user', 'grant-role', 'root', 'root')
    await etcdctl('auth', 'enable')
    try {
      const probe = begin()
      const { availability } = await probe.until(
        'it to give up',
        (said) => said.availability?.stopped !== undefined,
      )
      expect(availability?.stopped).toMatch(/requires a user name and password/)
      expect(availability?.writes.acknowledged).toBe(0)
      await probe.until('the members', ({ members }) => members !== undefined)
      expect((await probe.end())?.stopped).toBe(availability?.stopped)
    } finally {
      await etcdctl(...asRoot, 'auth', 'disable')
    }
  })

  test('writes nothing in an activity that only watches', async () => {
    const watching = begin({ probe: false })
    const { members, availability } = await watching.until(
      'the members',
      ({ members: seen }) => seen !== undefined,
    )
    expect(members?.filter(({ isLeader }) => isLeader)).toHaveLength(1)
    expect(availability).toBeUndefined()
    expect(await isThere()).toBe(false)
    expect(await watching.end()).toBeNull()
  })

  test('fails an activity that only watches when its worker ends, so that Temporal retries it', async () => {
    await expect(begin({ probe: false }).end(true)).rejects.toThrow('over')
  })
})
