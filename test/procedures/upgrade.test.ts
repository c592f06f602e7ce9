import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { whileInUse } from '../application/undisturbed.ts'
import { approve } from '../hosts/decisions.ts'
import { offerVersion } from '../support/binaries.ts'
import { expectEachCommandOnce, killWorkerAt } from '../support/kills.ts'
import { untilSound } from '../support/membership.ts'
import { startRun, startWorld, type World } from '../support/world.ts'

let world: World
let version: string
beforeAll(async () => {
  world = await startWorld({ version: '3.5', owned: true })
  version = await offerVersion(world, '3.6')
})
afterAll(() => world?.close())

test('etcd is upgraded from 3.5 to 3.6 while a client writes, although the worker is killed', async () => {
  const { result, lost, acknowledged } = await whileInUse(world, async () => {
    const inputs = { cluster: 'demo', version, soak: '500ms' }
    const run = await startRun(world.connection, 'etcd-rolling-upgrade', inputs)
    await killWorkerAt(world, run, 'switch')
    expect(await approve(run)).toContain(version)
    return { run, ...(await run.result()) }
  })
  expect(result.outputs).toMatchObject({ to: version, clusterVersion: '3.6.0', agree: true })
  expect(lost).toEqual([])
  expect(acknowledged).toBeGreaterThan(50)
  await expectEachCommandOnce(world, result.run)
  await untilSound(world, 3)
})
