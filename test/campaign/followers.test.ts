import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { Etcd3 } from 'etcd3'
import { addUnresponsiveClusters } from '../../lab/silent-clusters.ts'
import { offerVersion } from '../support/binaries.ts'
import { restored, untilStored } from '../support/changes.ts'
import { allKeysOf, otherClient } from '../support/keys.ts'
import { actionsOn, type LabActions } from '../support/lab-actions.ts'
import { setBackup } from '../support/object-store.ts'
import { eventually, until } from '../support/until.ts'
import { startRun, startWorld, whileWriting, workerProcess, type World } from '../support/world.ts'

/** Events that a continuous backup must survive. */

let world: World
let at: LabActions
let client: Etcd3
let withDefaults: World['worker'] | undefined
let closeSilent: (() => void) | undefined
const vault = () => join(world.directory, 'vault')
const chains = () => readdirSync(join(vault(), 'demo.changes')).toSorted()
const log = () => readFileSync(join(world.directory, 'worker.log'), 'utf8')
const run = async (runbook: string, inputs: object) =>
  (await startRun(world.connection, runbook, { cluster: 'demo', ...inputs })).result()
const revisionNow = async () => Number((await client.kv.range({ key: Buffer.from('x') })).header.revision)

const unbroken = { chains: 1, hasGap: false, isEqual: true }

/** Restores the current state from the backups and compares it with the cluster. */
async function examine(): Promise<typeof unbroken> {
  await untilStored(world, 'h6')
  const revision = await revisionNow()
  const [{ keys }, present] = [await restored(at, { revision }), await allKeysOf(client, revision)]
  return {
    chains: chains().length,
    hasGap: log().includes('has a gap'),
    isEqual: isDeepStrictEqual(keys, present),
  }
}

beforeAll(async () => {
  const etcdSettings = { ETCD_MAX_REQUEST_BYTES: String(10 * 2 ** 20), ETCD_MAX_TXN_OPS: '10000' }
  world = await startWorld({ version: '3.5', spares: 3, etcdSettings })
  at = actionsOn(world.lab, world.directory)
  client = otherClient(world.endpoints[1] ?? '', { 'grpc.max_send_message_length': -1 })
  setBackup(world.lab.inventory, { host: 'h6', directory: vault(), continuous: true })
  await untilStored(world, 'h6')
})
afterAll(async () => {
  client?.close()
  await at?.environment.close()
  await withDefaults?.stop()
  await world?.close()
  closeSilent?.()
})

test('a member that is moved, one that is replaced, and an upgrade of all', async () => {
  const version = await offerVersion(world, '3.6')
  await whileWriting(world, async () => {
    await run('etcd-migrate-node', { member: 'etcd-1', to: 'h4', stable: '500ms' })
    await run('etcd-replace-member', { member: 'etcd-3', to: 'h5', stable: '500ms' })
    await run('etcd-rolling-upgrade', { version, soak: '500ms', ask: false })
  })
  expect(await examine()).toEqual(unbroken)
})

test('Temporal being away, and a second worker that takes over while the first is frozen', async () => {
  await world.temporal.kill9()
  const sinceMs = Date.now()
  const pieceTimes = () =>
    readdirSync(join(vault(), 'demo.changes', chains()[0] ?? '')).map((name) => Number(name.split('-')[2]))
  await until('pieces from long after the timeout', async () => {
    await client.put('away').value(`${Date.now()}`)
    return pieceTimes().some((ms) => ms > sinceMs + 20_000)
  })
  await world.temporal.restart()
  await eventually(() => untilStored(world, 'h6'))
  const second = workerProcess(world.environment, world.directory)
  await second.start()
  await whileWriting(world, async () => {
    process.kill(world.worker.pid() ?? 0, 'SIGSTOP')
    await untilStored(world, 'h6').finally(() => process.kill(world.worker.pid() ?? 0, 'SIGCONT'))
    await untilStored(world, 'h6')
  })
  await second.stop()
  expect(await examine()).toEqual(unbroken)
})

test('a request of 9 MiB, and one delete of 200,000 keys', async () => {
  await client.put('large').value(Buffer.alloc(9 * 2 ** 20, 'x'))
  for (let batch = 0; batch < 40; batch++) {
    const keys = Array.from({ length: 5000 }, (_, number) => Buffer.from(`many/${batch}/${number}`))
    await client.kv.txn({ success: keys.map((key) => ({ request_put: { key, value: key } })) })
  }
  await client.delete().prefix('many/')
  await client.delete().key('large')
  expect(await examine()).toEqual(unbroken)
})

test('a revision above the limit leaves a gap, which is told and ends with a snapshot', async () => {
  for (let number = 0; number < 140; number++)
    await client.put(`long/${number}/${'k'.repeat(2 ** 20)}`).value('')
  await untilStored(world, 'h6')
  await client.delete().prefix('long/')
  await until('a second chain', () => chains().length === 2 || log().includes('has a gap'), 180_000)
  await untilStored(world, 'h6')
  await until('the end of the problem', () => /has a gap.*128.*snapshot taken after the gap/s.test(log()))
  expect(await examine()).toEqual({ chains: 2, hasGap: true, isEqual: true })
})

test('499 more followers take no slot from a run', async () => {
  // With the lab's short heartbeat timeout, the followers would send five times as many heartbeats as by default.
  await world.worker.stop()
  const { QUORATE_HEARTBEAT_TIMEOUT: _, ...defaults } = world.environment
  withDefaults = workerProcess(defaults, world.directory)
  await withDefaults.start()
  closeSilent = await addUnresponsiveClusters(world.lab.inventory, 499, { host: 'h6', directory: vault() })
  const last = world.connection.client.workflow.getHandle('quorate-continuous-backup/silent-498')
  const hasBegun = async () =>
    (await last.describe().catch(() => undefined))?.raw.pendingActivities?.[0]?.lastStartedTime
  await until('all followers to run', async () => Boolean(await hasBegun()), 180_000)
  expect((await run('etcd-inspect', {})).outputs).toMatchObject({ problems: [] })
})
