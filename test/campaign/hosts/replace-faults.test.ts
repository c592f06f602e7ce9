import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { untilSound } from '../../support/membership.ts'
import { until } from '../../support/until.ts'
import { type Inputs, leaderNow, type Started, whileWriting, whoIsWhere } from '../../support/world.ts'
import { begun, decide, failureOf, waitingOf } from '../../hosts/decisions.ts'
import { describeOnHosts, type HostsWorld, startHostsWorld } from '../../hosts/world.ts'

/** etcd-replace-member with a second fault during the run. The run must pause and offer a way to a healthy cluster. */

let world: HostsWorld
const replace = (inputs: Inputs) =>
  world.start('etcd-replace-member', { cluster: 'demo', stable: '1s', patience: '20s', ...inputs })
const members = () => whoIsWhere(world).hosts
const hostOf = (member: string): string => members()[member] ?? ''

describeOnHosts('a second fault while a member is replaced', () => {
  beforeAll(async () => {
    world = await startHostsWorld({ version: '3.6', spares: 3 })
  })
  afterAll(() => world?.close())

  test('if another member stops, the new one is not promoted until that member is back', async () => {
    const { result, lost } = await whileWriting(world, async () => {
      const run = await replace({ member: 'etcd-1', to: 'h4', name: 'etcd-4' })
      await begun(run, 'added/start')
      await world.lab.stopEtcd('h3')
      const { failure, offers } = await waitingOf(run)
      expect(failure.message).toMatch(
        /etcd-4 was not promoted in demo: .*2 of 4 voting members alive.*|the others|Bring the other members back/,
      )
      expect(offers).toContain('retry')
      expect(offers).toContain('rollback')
      await world.lab.startEtcd('h3')
      await decide(run, 'retry')
      return run.result()
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ member: 'etcd-4', replaced: 'etcd-1', margin: 1 })
    await untilSound(world, ['etcd-2', 'etcd-3', 'etcd-4'])
  })

  test('if the quorum is lost, the run waits until it is back', async () => {
    await world.lab.stopEtcd(hostOf('etcd-2'))
    const { result, lost } = await whileWriting(world, async () => {
      const run = await replace({ member: 'etcd-2', to: 'h5' })
      await begun(run, 'added/start')
      await world.lab.stopEtcd(hostOf('etcd-3'))
      const { failure, offers } = await waitingOf(run)
      expect(failure.message).toMatch(
        /no leader|timed out|other members have not served|sees a leader|no response within/,
      )
      expect(offers).toContain('retry')
      await world.lab.startEtcd(hostOf('etcd-3'))
      await decide(run, 'retry')
      return run.result()
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ member: 'etcd-2', to: 'h5', margin: 1 })
    await untilSound(world, ['etcd-2', 'etcd-3', 'etcd-4'])
  })

  test('if the new host dies and comes back, the run continues', async () => {
    await world.lab.stopEtcd(hostOf('etcd-3'))
    const { result, lost } = await whileWriting(world, async () => {
      const run = await replace({ member: 'etcd-3', to: 'h6' })
      await begun(run, 'added/start')
      await world.lab.kill('h6')
      const { offers } = await waitingOf(run)
      expect(offers).toContain('retry')
      await world.lab.boot('h6')
      await decide(run, 'retry')
      return run.result()
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ member: 'etcd-3', to: 'h6', margin: 1 })
    await untilSound(world, ['etcd-2', 'etcd-3', 'etcd-4'])
  })

  test('if the new host dies for good, a rollback removes the learner, and another host can be used', async () => {
    const from = hostOf('etcd-3')
    await world.lab.stopEtcd(from)
    const { result, lost } = await whileWriting(world, async () => {
      const run = await replace({ member: 'etcd-3', to: 'h1' })
      await begun(run, 'added/start')
      await world.lab.kill('h1')
      const { offers } = await waitingOf(run)
      expect(offers).toContain('rollback')
      await decide(run, 'rollback')
      await skipUntilRolledBack(run)
      const failure = await failureOf(run)
      expect(failure.type).toBe('RunRolledBack')
      await untilSound(world, ['etcd-2', 'etcd-4'])
      const again = await world.start('etcd-add-member', {
        cluster: 'demo',
        name: 'etcd-3',
        to: 'h3',
        stable: '1s',
      })
      return again.result()
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ member: 'etcd-3', host: 'h3', voters: 3, margin: 1 })
    await untilSound(world, ['etcd-2', 'etcd-3', 'etcd-4'])
    await world.lab.boot('h1')
  })

  test('if the disk of the failed member is full, the run is refused until there is space', async () => {
    const from = hostOf('etcd-2')
    await world.lab.stopEtcd(from)
    await world.lab.fillDisk(from)
    const startMs = Date.now()
    const { message } = await failureOf(await replace({ member: 'etcd-2', to: 'h6' }))
    expect(message).toMatch(/the disk containing \/var\/lib\/quorate is full.*Nothing was changed/)
    expect(Date.now() - startMs).toBeLessThan(40_000)
    await world.lab.freeDisk(from)
    const run = await replace({ member: 'etcd-2', to: 'h6' })
    expect((await run.result()).outputs).toMatchObject({ member: 'etcd-2', to: 'h6', margin: 1 })
    await untilSound(world, Object.keys(members()))
  })

  test('frequent changes of the leader do no harm', async () => {
    const moving = new AbortController()
    const { result, lost } = await whileWriting(world, async () => {
      const changes = changeLeaders(moving.signal)
      try {
        const run = await replace({ member: await leaderNow(world), to: 'h2' })
        return await run.result()
      } finally {
        moving.abort()
        await changes
      }
    })
    expect(lost).toEqual([])
    expect(result.outputs).toMatchObject({ to: 'h2', margin: 1 })
    await untilSound(world, Object.keys(members()))
  })
})

/** Skips the steps of a rollback that fail because their host is dead. */
async function skipUntilRolledBack(run: Started): Promise<void> {
  const isRolledBack = async (): Promise<boolean> => {
    const { view } = await run.status()
    if (view.waiting?.offers.includes('skip') === true)
      await decide(run, 'skip', 'the host is dead').catch(() => undefined)
    return view.phase === 'rolledBack'
  }
  await until('the rollback to end', isRolledBack, 300_000, 300)
}

/** Transfers leadership to another member every two seconds. */
async function changeLeaders(signal: AbortSignal): Promise<void> {
  for (let turn = 0; !signal.aborted; turn++) {
    const hosts = Object.values(members())
    const { stdout } = await world.lab.etcdctl(
      hosts[turn % hosts.length] ?? '',
      'endpoint',
      'status',
      '--write-out=fields',
    )
    const own = /"MemberID" : (\d+)/.exec(stdout)?.[1] ?? '0'
    const id = BigInt(own).toString(16)
    for (const host of hosts) await world.lab.etcdctl(host, 'move-leader', id)
    await sleep(2000, undefined, { signal }).catch(() => undefined)
  }
}
