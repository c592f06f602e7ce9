import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { z } from 'zod'
import type { EtcdMinor } from '../../lab/programs/binaries.ts'
import { whileInUse } from '../application/undisturbed.ts'
import { campaignTest, inCampaign } from '../support/breadth.ts'
import { expectEachCommandOnce, killWorkerAt } from '../support/kills.ts'
import { untilSound } from '../support/membership.ts'
import { type Inputs, leaderNow, startRun, startWorld, whoIsWhere, type World } from '../support/world.ts'

/** etcd-replace-member on the process lab while a client writes. */

let world: World
const replace = (inputs: Inputs) =>
  startRun(world.connection, 'etcd-replace-member', { cluster: 'demo', stable: '1s', ...inputs })

describe.each<[EtcdMinor]>([['3.6']])('etcd %s', (version) => {
  beforeAll(async () => {
    world = await startWorld({ owned: true, version, spares: inCampaign ? 2 : 1 })
  })
  afterAll(() => world?.close())

  test('a dead member is fenced and removed, and a learner takes its place and is promoted, although the worker is killed', async () => {
    await world.lab.kill('h2')
    const { result, lost, acknowledged } = await whileInUse(world, async () => {
      const run = await replace({ member: 'etcd-2', to: 'h4' })
      await killWorkerAt(world, run, 'added/start')
      return { run, ...(await run.result()) }
    })
    expect(lost).toEqual([])
    expect(acknowledged).toBeGreaterThan(50)
    await expectEachCommandOnce(world, result.run)
    expect(result.outputs).toMatchObject({
      member: 'etcd-2',
      replaced: 'etcd-2',
      from: 'h2',
      to: 'h4',
      margin: 1,
    })
    expect(existsSync(z.string().parse(result.outputs?.['setAside']))).toBe(true)
    const { listed } = await untilSound(world, ['etcd-1', 'etcd-2', 'etcd-3'])
    expect(listed.find(({ name }) => name === 'etcd-2')?.id).not.toBe(result.outputs?.['replacedId'])
    expect(whoIsWhere(world).hosts).toEqual({ 'etcd-1': 'h1', 'etcd-2': 'h4', 'etcd-3': 'h3' })
    // The fence prevents the replaced member from starting.
    expect((await world.lab.run('h2', 'etcd-start')).code).not.toBe(0)
  })

  campaignTest('a healthy leader is removed only after the new member votes', async () => {
    const leader = await leaderNow(world)
    const from = whoIsWhere(world).hosts[leader]
    const { result, lost, figures } = await whileInUse(world, async () => {
      const run = await replace({ member: leader, to: 'h5', name: 'etcd-9' })
      return run.result()
    })
    expect(lost).toEqual([])
    expect(figures.longestGapMs).toBeLessThan(5000)
    expect(result.outputs).toMatchObject({ member: 'etcd-9', replaced: leader, from, to: 'h5', margin: 1 })
    const others = ['etcd-1', 'etcd-2', 'etcd-3'].filter((name) => name !== leader)
    await untilSound(world, [...others, 'etcd-9'])
    expect(whoIsWhere(world).hosts).toMatchObject({ 'etcd-9': 'h5' })
  })
})
