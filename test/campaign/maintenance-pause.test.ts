import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { planRun } from '../../client/plan-run.ts'
import { fill } from '../../lab/writer.ts'
import { repeatOnEndpoints } from '../application/connection.ts'
import { approve } from '../hosts/decisions.ts'
import { openEtcd3 } from '../support/etcd3-requests.ts'
import { actionsOn, type LabActions } from '../support/lab-actions.ts'
import { inventoryText, putBallast, startRun, startWorld, type World } from '../support/world.ts'

const MiB = 2 ** 20

let world: World
let actions: LabActions
beforeEach(async () => {
  world = await startWorld({ spares: 0 })
  actions = actionsOn(world.lab, world.directory)
})
afterEach(async () => {
  await actions?.environment.close()
  await world?.close()
})

async function etcdctl(...words: string[]): Promise<void> {
  const flags = [`--endpoints=${world.endpoints[0]}`, '--command-timeout=5m']
  expect(await world.lab.run('h1', 'etcdctl', [...flags, ...words])).toMatchObject({ code: 0 })
}

test.each([
  ['500,000 small keys', () => fill(world.endpoints, 500_000)],
  ['400 MiB of large values', () => putBallast(world, 400 * MiB)],
])('the estimate for %s is not far below the real pause', async (what, load) => {
  await load()
  const { members } = await actions.act('etcd.maintenance.estimate')
  const { pauseMs } = members.find(({ name }: { name: string }) => name === 'etcd-1')
  const startedMs = Date.now()
  await etcdctl('defrag')
  const tookMs = Date.now() - startedMs
  console.log(`${what}: estimated ${pauseMs} ms, took ${tookMs} ms`)
  // The machine may have become busier since the estimate.
  expect(tookMs).toBeLessThan(3 * pauseMs)
})

test('the plan warns and the run asks about a short lease among many long ones', async () => {
  await putBallast(world, 260 * MiB)
  const client = openEtcd3(`http://${world.endpoints[0]}`, 60_000)
  await Promise.all(Array.from({ length: 1200 }, () => client.leaseClient.leaseGrant({ TTL: 3600 })))
  client.close()
  const inputs = { cluster: 'demo', members: 'all', backup: false, soak: '200ms' }
  const plan = () =>
    planRun(world.connection, { runbook: 'etcd-maintenance', inputs, cluster: 'demo', by: 'test' })
  const calm = await plan()
  expect(calm.open).toContainEqual(expect.stringMatching(/s on etcd-1, .*s on etcd-2, .*s on etcd-3/))
  expect(calm.warnings).toBeUndefined()

  const stopping = new AbortController()
  const granting = repeatOnEndpoints({ ...world, signal: stopping.signal }, 0, async ({ leaseClient }) => {
    await leaseClient.leaseGrant({ TTL: 5 })
  })
  try {
    expect((await plan()).warnings).toEqual([expect.stringContaining('TTL 5s')])
    const run = await startRun(world.connection, 'etcd-maintenance', inputs)
    expect(await approve(run)).toContain('TTL 5s')
    await run.result()
    const { steps } = (await run.status()).view
    expect(steps.find(({ step }) => step.endsWith('warned'))).toMatchObject({ status: 'done' })
  } finally {
    stopping.abort()
    await granting
  }
})

test('leases and pauses are unknown if the user may not read them', async () => {
  const client = openEtcd3(`http://${world.endpoints[0]}`, 60_000)
  const { ID } = await client.leaseClient.leaseGrant({ TTL: 3600 })
  await client.put('private').value('').lease(ID).exec()
  client.close()
  await etcdctl('user', 'add', 'root:secret')
  await etcdctl('user', 'add', 'limited:secret')
  await etcdctl('auth', 'enable')
  writeFileSync(join(world.lab.directory, 'password'), 'secret\n', { mode: 0o600 })
  const auth = 'auth: { user: limited, password: file:password }'
  writeFileSync(world.lab.inventory, inventoryText(world).replace(/^( +)members:/m, `$1${auth}\n$1members:`))
  const { members, forecast } = await actions.act('etcd.maintenance.estimate')
  expect(members).toMatchObject([{ pauseMs: 0 }, { pauseMs: 0 }, { pauseMs: 0 }])
  expect(forecast).toContainEqual(expect.objectContaining({ kind: 'warning', code: 'leases-unknown' }))
})
