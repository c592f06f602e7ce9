import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { writeKey } from '../support/etcd3-requests.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'

/** A copy under the inventory's `bandwidth`, which makes a small database take long enough to show its progress. */

const megabytes = 8
let world: LabActions

beforeAll(async () => {
  const inventory = (text: string) => text.replace(/^ {2}demo:$/m, '$&\n    bandwidth: 2MB')
  world = await startLabActions({ spares: 2, inventory })
  const { address, clientPort } = world.lab.host('h1')
  for (let key = 0; key < megabytes; key++)
    await writeKey(`http://${address}:${clientPort}`, `key-${key}`, 'x'.repeat(1_000_000))
})
afterAll(() => world?.close())

test.each([
  { by: 'the new host', to: 'h4', hasEtcdctl: true },
  { by: 'the worker', to: 'h5', hasEtcdctl: false },
])('a database that $by requests arrives within the limit, with progress', async ({ to, hasEtcdctl }) => {
  if (!hasEtcdctl) rmSync(join(world.inventory().clusters.demo.etcd[to].binDir, 'etcdctl'))
  const shown: { text?: string; done: number; total: number; atMs: number }[] = []
  const onProgress = (progress) => shown.push({ ...progress, atMs: performance.now() })
  await world.act('dir.copy', { from: 'h1', to, exact: false }, { onProgress, run: to })

  const bars = shown.filter(({ text }) => text === 'sending the database')
  const [first, last] = [bars[0], bars.at(-1)]
  expect(last.done).toBeGreaterThan(first.done)
  expect(last.total).toBeGreaterThanOrEqual(Math.max(last.done, megabytes * 1_000_000))
  // At 2 MB per second, the transfer spans at least two heartbeats.
  expect(last.atMs - first.atMs).toBeGreaterThan(900)
})
