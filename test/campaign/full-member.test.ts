import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { openChannel } from '../../activities/etcd/client/channel.ts'
import { until } from '../support/until.ts'
import { membersNow, startRun, startWorld, withClient, type World } from '../support/world.ts'

interface Status {
  readonly dbSize: string
  readonly header: { readonly member_id: string }
}

/** Every database is full, but the NOSPACE alarm names only the member that is to leave. */
let world: World
beforeAll(async () => {
  world = await startWorld({
    version: '3.5',
    etcdSettings: { ETCD_QUOTA_BACKEND_BYTES: String(8 * 2 ** 20) },
  })
  const limits = { timeoutMs: 5000 }
  const channels = world.endpoints.slice(0, 3).map((at) => openChannel({ host: at, url: `http://${at}` }))
  const statuses = () =>
    Promise.all(channels.map((channel) => channel.call('Status', {}, limits) as Promise<Status>))
  try {
    // Stay below the quota, because timing decides which members raise the alarm. Hash commits the pending writes.
    await withClient(world, async (client) => {
      while ((await statuses()).some(({ dbSize }) => Number(dbSize) < 7.4 * 2 ** 20)) {
        expect(await client.put('big', 'x'.repeat(10_000), 5000)).toMatchObject({ kind: 'acknowledged' })
        await Promise.all(channels.map((channel) => channel.call('Hash', {}, limits)))
      }
    })
    const memberID = (await statuses())[2]?.header.member_id
    await channels[0]?.call('Alarm', { action: 1, memberID, alarm: 1 }, limits)
  } finally {
    for (const channel of channels) channel.close()
  }
  await until('one alarm', async () => (await alarmsNow()).length === 1)
})
afterAll(() => world?.close())

const alarmsNow = () => withClient(world, (client) => client.alarms())
const run = async (runbook: string, inputs: object) =>
  (await startRun(world.connection, runbook, { cluster: 'demo', ...inputs })).result()

test('a replacement is refused before the member is removed', async () => {
  await expect(run('etcd-replace-member', { member: 'etcd-3', to: 'h4' })).rejects.toHaveProperty(
    'cause.message',
    expect.stringMatching(
      /NOSPACE alarm would remain active: etcd-\d uses 9\d %.*Run etcd-maintenance first/,
    ),
  )
  expect(await membersNow(world)).toHaveLength(3)
})

test('the removal of the failed member finishes and reports the alarm', async () => {
  await world.lab.kill('h3')
  await until('a leader', async () => (await alarmsNow().catch(() => [])).length === 1)
  const { outputs } = await run('etcd-remove-member', { member: 'etcd-3', stable: '1s' })
  expect(outputs).toMatchObject({ voters: 2, alarm: expect.stringMatching(/NOSPACE.*etcd-maintenance/) })
})
