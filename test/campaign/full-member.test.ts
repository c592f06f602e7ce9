import { afterEach, expect, test } from '@jest/globals'
import { openChannel } from '../../activities/etcd/access/client/channel.ts'
import { approve } from '../hosts/decisions.ts'
import { until } from '../support/until.ts'
import { membersNow, startRun, startWorld, withClient, type World } from '../support/world.ts'

interface Status {
  readonly dbSize: string
  readonly header: { readonly member_id: string }
}

let world: World
afterEach(() => world?.close())

/** Starts a cluster in which every database is full, but NOSPACE names only the members with the given numbers. */
async function startFull(named: readonly number[]) {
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
    for (const number of named) {
      const memberID = (await statuses())[number - 1]?.header.member_id
      await channels[0]?.call('Alarm', { action: 1, memberID, alarm: 1 }, limits)
    }
  } finally {
    for (const channel of channels) channel.close()
  }
  await until('the alarms', async () => (await alarmsNow()).length === named.length)
}

const alarmsNow = () => withClient(world, (client) => client.alarms())
const run = async (runbook: string, inputs: object) =>
  (await startRun(world.connection, runbook, { cluster: 'demo', ...inputs })).result()

test.each([
  {
    runbook: 'etcd-replace-member',
    inputs: { member: 'etcd-3', to: 'h4' },
    why: /NOSPACE alarm would remain active: etcd-\d uses 9\d %.*quorate run etcd-maintenance -c demo/,
  },
  {
    runbook: 'etcd-remove-member',
    inputs: { member: 'etcd-1', margin: 0 },
    why: /NOSPACE on etcd-3.*Run etcd-maintenance first/,
  },
])('$runbook refuses to take out a serving member', async ({ runbook, inputs, why }) => {
  await startFull([3])
  await expect(run(runbook, inputs)).rejects.toHaveProperty('cause.message', expect.stringMatching(why))
  expect(await membersNow(world)).toHaveLength(3)
})

test.each([
  { fault: 'kill', named: [3] },
  { fault: 'kill', named: [1] },
  { fault: 'freeze', named: [1, 2, 3] },
] as const)(
  'removal and maintenance restore writes: $fault etcd-3, NOSPACE on $named',
  async ({ fault, named }) => {
    await startFull(named)
    await world.lab[fault]('h3')
    await until('a leader', async () => (await alarmsNow().catch(() => [])).length === named.length)
    const { outputs } = await run('etcd-remove-member', { member: 'etcd-3', stable: '1s' })
    expect(outputs).toMatchObject({ voters: 2, alarm: expect.stringMatching(/NOSPACE.*etcd-maintenance/) })

    const maintenance = await startRun(world.connection, 'etcd-maintenance', {
      cluster: 'demo',
      keep: 0,
      soak: '1s',
    })
    await approve(maintenance)
    await maintenance.result()
    expect(await alarmsNow()).toEqual([])
    expect(await withClient(world, (client) => client.put('after', 'x', 5000))).toMatchObject({
      kind: 'acknowledged',
    })
  },
  300_000,
)
