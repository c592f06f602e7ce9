import { appendFileSync } from 'node:fs'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { parse, stringify } from 'yaml'
import { allocatePorts, type PortLease } from '../../../../lab/ports.ts'
import { type LabActions, startLabActions } from '../../../../test/support/lab-actions.ts'
import { eventually } from '../../../../test/support/until.ts'
import type { Untyped } from '../../../../test/support/untyped.ts'

/** etcd 3.5 has its quota only in its metrics. The client ports of h1 and h2 serve only gRPC. */

const quotaBytes = 64 * 2 ** 20
let world: LabActions
let lease: PortLease
let edit = (_inventory: Untyped): void => {}

beforeAll(async () => {
  lease = await allocatePorts(2)
  world = await startLabActions({
    minor: '3.5',
    spares: 0,
    environment: { ETCD_QUOTA_BACKEND_BYTES: String(quotaBytes) },
    inventory: (text) => {
      const inventory = parse(text)
      edit(inventory)
      return stringify(inventory)
    },
  })
  for (const [at, host] of ['h1', 'h2'].entries()) {
    const setting = `ETCD_LISTEN_CLIENT_HTTP_URLS=http://127.0.0.1:${lease.ports[at]}\n`
    appendFileSync(world.lab.host(host).layout.environment, setting)
    await world.lab.kill(host)
    await world.lab.run(host, 'etcd-start')
  }
  await eventually(async () => expect((await world.act('etcd.inspect'))['healthy']).toBe(true))
})
afterAll(async () => {
  await world?.close()
  lease?.release()
})

async function survey() {
  const { databases, unknown } = await world.act('etcd.survey', { hash: false })
  return { quotas: databases.map((one: Untyped) => one.quotaBytes), unknown }
}

const withoutSsh = (metricsUrl?: string) => (inventory: Untyped) => {
  inventory.clusters.demo.managed = { by: 'other', workHost: 'h3' }
  for (const host of ['h1', 'h2']) {
    inventory.hosts[host].ssh = { transport: 'none' }
    Object.assign(inventory.hosts[host].etcd, metricsUrl && { metricsUrl })
  }
}

test('over SSH, the metrics are found through the settings', async () => {
  await expect(fetch(`http://127.0.0.1:${world.lab.host('h1').clientPort}/metrics`)).rejects.toThrow(
    'fetch failed',
  )
  expect(await survey()).toEqual({ quotas: [quotaBytes, quotaBytes, quotaBytes], unknown: [] })
})

test('without SSH, they are unknown', async () => {
  edit = withoutSsh()
  expect(await survey()).toEqual({
    quotas: [0, 0, quotaBytes],
    unknown: [expect.stringContaining('etcd-1'), expect.stringContaining('etcd.metricsUrl')],
  })
  expect((await world.act('etcd.maintenance.plan'))['advice']).toHaveLength(2)
})

test("metricsUrl leads to a member's own metrics, and never to those of another", async () => {
  edit = withoutSsh(`http://0.0.0.0:${lease.ports[0]}`)
  expect(await survey()).toEqual({
    quotas: [quotaBytes, 0, quotaBytes],
    unknown: [expect.stringContaining('etcd-2')],
  })
})
