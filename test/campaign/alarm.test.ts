import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { openChannel } from '../../activities/etcd/access/client/channel.ts'
import { fill } from '../../lab/writer.ts'
import { lostRevisions, writingThroughout } from '../support/recovery.ts'
import { until } from '../support/until.ts'
import { startRun, startWorld, withClient, type World } from '../support/world.ts'
import { untilSound } from '../support/membership.ts'

/** A CORRUPT alarm for a member that was removed manually. etcd keeps the alarm and rejects all writes. */
let world: World
beforeAll(async () => {
  world = await startWorld({ version: '3.6', spares: 0 })
  await fill(world.endpoints, 100)
})
afterAll(() => world?.close())

const alarmsNow = () => withClient(world, (client) => client.alarms())

test('etcd-inspect names the alarm and advises etcd-maintenance, which disarms it', async () => {
  const channel = openChannel({ host: 'h1', url: `http://${world.endpoints[0]}` })
  try {
    await channel.call('Alarm', { action: 1, memberID: String(0xbeef), alarm: 2 }, { timeoutMs: 5000 })
  } finally {
    channel.close()
  }
  await until('the alarm to be active', async () => (await alarmsNow()).length > 0)

  const seen = await (await startRun(world.connection, 'etcd-inspect', { cluster: 'demo' })).result()
  expect(JSON.stringify(seen.outputs['advice'])).toMatch(
    /CORRUPT on the member with ID beef\. Run etcd-maintenance/,
  )
  const maintenance = { cluster: 'demo', keep: 1000, soak: '1s', backup: false }
  const writer = await writingThroughout(world, async () => {
    await (await startRun(world.connection, 'etcd-maintenance', maintenance)).result()
  })
  expect(await lostRevisions(world, writer)).toEqual([])
  expect(await alarmsNow()).toEqual([])
  await untilSound(world, 3)
})
