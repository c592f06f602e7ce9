import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { clusterNamed } from '../../activities/common/look-up.ts'
import type { Progress } from '../../activities/engine/action/action.ts'
import { layoutOn } from '../../activities/etcd/access/client/look-up.ts'
import { writeKey } from '../support/etcd3-requests.ts'
import { type LabActions, startLabActions } from '../support/lab-actions.ts'

/** A copy under the inventory's `bandwidth`, which makes a small database take long enough to show its progress. */

// etcdctl runs for 50 ms at a time, in which a fast machine receives 10 MB. Progress needs several such bursts.
const megabytes = 96
let world: LabActions

beforeAll(async () => {
  const inventory = (text: string) => text.replace(/^ {2}demo:$/m, '$&\n    bandwidth: 12MB')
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
  if (!hasEtcdctl) rmSync(join(layoutOn(clusterNamed(world.inventory(), 'demo'), to).binDir, 'etcdctl'))
  const shown: unknown[] = []
  const beganMs = performance.now()
  await world.act(
    'dir.copy',
    { from: 'h1', to, exact: false },
    { onProgress: (one) => shown.push(one), run: to },
  )
  // 96 MB at 12 MB per second, less what etcdctl receives after it was last suspended.
  expect(performance.now() - beganMs).toBeGreaterThan(4000)

  const bars = (shown as (Progress | null)[]).filter((bar) => bar?.text === 'sending the database')
  const done = bars.map((bar) => bar?.done ?? NaN)
  expect(done.at(-1)).toBeGreaterThan(done[0] ?? NaN)
  expect(bars.at(-1)?.total).toBeGreaterThanOrEqual(Math.max(...done, megabytes * 1_000_000))
})
