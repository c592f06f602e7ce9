import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, expect, test } from '@jest/globals'
import { Etcd3 } from 'etcd3'
import { approve } from '../hosts/decisions.ts'
import { killWorkerAt } from '../support/kills.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { eventually, until } from '../support/until.ts'
import { type Inputs, startRun, startWorld, textOf, type World, type WorldOptions } from '../support/world.ts'
import { createEnvironment } from '../../activities/environment.ts'
import { loadInventory } from '../../worker/inventory/inventory.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { performCall } from '../hosts/power/direct-run.ts'

let world: World
let etcd: Etcd3
afterEach(async () => {
  etcd?.close()
  await world?.close()
})

async function start(options: WorldOptions = {}): Promise<void> {
  world = await startWorld({ spares: 0, ...options })
  etcd = new Etcd3({ hosts: world.endpoints.slice(0, 1) })
}
const run = (runbook: string, inputs: Inputs = {}) =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs })
const backUp = async () => (await (await run('etcd-backup')).result()).outputs
async function lease(TTL: number, key: string, value = 'held'): Promise<string> {
  const { ID } = await etcd.leaseClient.leaseGrant({ TTL })
  await etcd.put(key).value(value).lease(ID)
  return ID
}
const read = (key: string) => eventually(async () => (await etcd.get(key).exec()).kvs[0])
const secondsLeft = (ID = '0') =>
  eventually(async () => Number((await etcd.leaseClient.leaseTimeToLive({ ID })).TTL))
async function lose(hosts: readonly string[]): Promise<void> {
  for (const host of hosts) await world.lab.kill(host)
  for (const host of hosts) rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
}
const hosts = () => Object.values(world.lab.members)
const lacksLeases = (backup: Inputs): boolean =>
  spawnSync('sh', [
    join(__dirname, '../../activities/etcd/recovery/restore/lacks-leases.sh'),
    textOf(backup['path']),
  ]).status === 0

test.each(['3.4', '3.5', '3.6', '3.7'] as const)(
  'etcd %s: restored leases cannot be renewed, and end on time',
  async (version) => {
    await start({ version, etcdSettings: { ETCD_LOGGER: 'zap' } })
    await etcd.put('plain').value('kept')
    expect(lacksLeases(await backUp())).toBe(true)
    const old = [await lease(3600, '/registry/events/a'), await lease(45, '/locks/a')]
    const event = await read('/registry/events/a')
    expect(lacksLeases(await backUp())).toBe(false)
    await lose(hosts())
    const stoppedMs = Date.now()
    const recovering = await run('etcd-recover', { stable: '500ms' })
    await killWorkerAt(world, recovering, 'leases')
    expect(await approve(recovering)).toContain(
      '2 leased keys: 1 under "/locks/", 1 under "/registry/events/"',
    )
    const askedMs = Date.now()
    await recovering.result()
    expect(await Promise.all(old.map(secondsLeft))).toEqual([-1, -1])
    const restored = await read('/registry/events/a')
    expect(restored).toMatchObject({ value: event?.value, create_revision: event?.create_revision })
    const endsMs = (await secondsLeft(restored?.lease)) * 1000 + Date.now()
    expect(endsMs).toBeGreaterThan(stoppedMs + 3599_000)
    expect(endsMs).toBeLessThan(askedMs + 3602_000)
    await until('the lock to be free', async () => !(await read('/locks/a')))
    expect(Date.now() - stoppedMs).toBeGreaterThan(45_000)
  },
)

test.each([
  ['a complete survivor', {}, false, true],
  ['a survivor that may lag', {}, true, false],
  ['a survivor that may lag and keeps its ID', { identity: 'same' }, true, false],
  ['keepLeases', { keepLeases: true }, true, true],
])('%s', async (_, inputs, losesData, isValid) => {
  await start()
  const old = await lease(600, '/locks/a')
  if (losesData) await lose(hosts().slice(1))
  else for (const host of hosts().slice(1)) await world.lab.kill(host)
  await untilLeaderless(world)
  const recovering = await run('etcd-restore-survivor', { stable: '500ms', ...inputs })
  await approve(recovering)
  await recovering.result()
  expect((await secondsLeft(old)) > 0).toBe(isValid)
  expect((await read('/locks/a'))?.value.toString()).toBe('held')
})

test('leased values that fill most of the quota still fit', async () => {
  await start({ etcdSettings: { ETCD_QUOTA_BACKEND_BYTES: String(64 * 2 ** 20) } })
  for (let at = 0; at < 400; at++) await lease(3600, `/events/${at}`, 'x'.repeat(100_000))
  const { revision } = await backUp()
  const restoring = await run('etcd-restore-to-time', { revision, stable: '500ms' })
  await approve(restoring)
  await restoring.result()
  expect(await eventually(() => etcd.getAll().prefix('/events/').count())).toBe(400)
  await etcd.put('still').value('writable')
})

test('too many leases to rule out Patroni do not count as no Patroni', async () => {
  await start({ spares: 1 })
  for (let batch = 0; batch < 51; batch++)
    await Promise.all(Array.from({ length: 100 }, () => etcd.leaseClient.leaseGrant({ TTL: 3600 })))
  const unchecked = 'Could not check whether Patroni'
  expect(JSON.stringify((await (await run('etcd-inspect')).result()).outputs)).toContain(unchecked)
  const environment = createEnvironment({
    loadInventory: () => loadInventory(world.lab.inventory),
    record: unrecorded,
  })
  const identity = { id: 'test', key: 'test', runbook: 'test', hash: '', cluster: 'demo' }
  const ask = (action: string, input: Record<string, string[]>) =>
    performCall(
      environment,
      identity,
      {
        action,
        step: action,
        summary: action,
        timeoutMs: 60_000,
        undo: false,
        quorum: 'kept',
        with: { cluster: 'demo', ...input },
      },
      {},
    )
  try {
    expect(await ask('patroni.inspect', { rebooting: ['h1'] })).toMatchObject({
      consequences: [{ code: 'patroni-unchecked' }],
    })
    expect(await ask('etcd.clients', { leaving: ['h1'] })).toMatchObject({
      notice: expect.stringContaining(unchecked),
      keepUntil: expect.stringMatching(/Z$/),
    })
  } finally {
    await environment.close()
  }
})
