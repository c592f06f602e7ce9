import { appendFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { followAdvice, followUntilHealthy } from '../support/follow-advice.ts'
import { untilSound } from '../support/membership.ts'
import { until } from '../support/until.ts'
import {
  inventoryText,
  leaderNow,
  membersNow,
  startWorld,
  whoIsWhere,
  withClient,
  type World,
} from '../support/world.ts'
import { etcdctl } from '../support/wrong-data.ts'
import type { NextStep } from '../../activities/engine/action/advice.ts'

/** Each recommendation from etcd-inspect ends with a command. Running it unchanged must fix the problem. */

let world: World
beforeAll(async () => {
  world = await startWorld({ spares: 2 })
})
afterAll(() => world?.close())

const follower = () => {
  const [name = '', host = ''] =
    Object.entries(whoIsWhere(world).hosts).find(([each]) => each !== 'etcd-1') ?? []
  return { name, host, layout: world.lab.host(host).layout }
}
const runbooksOf = (steps: readonly NextStep[]) => steps.map(({ runbook, kind }) => runbook || kind)

async function stopWithDamagedLog(): Promise<string> {
  const { host, layout } = follower()
  const value = `in the log at ${Date.now()}`
  await withClient(world, (client) => client.putAll([['damaged', value]]))
  await withClient(world, (client) => client.putAll([['later', 'another']]))
  await untilSound(world, 3)
  await world.lab.run(host, 'etcd-stop')
  const wal = join(layout.dataDir, 'member/wal/0000000000000000-0000000000000000.wal')
  const bytes = readFileSync(wal)
  bytes.write('I', bytes.indexOf(value))
  writeFileSync(wal, bytes)
  return host
}

test('a member with a damaged log is replaced', async () => {
  await world.lab.run(await stopWithDamagedLog(), 'etcd-start')
  const steps = await followUntilHealthy(world)
  expect(runbooksOf(steps)).toEqual(['etcd-replace-member'])
  expect(steps[0]?.text).toMatch(/is corrupted\. Its log says "walpb: crc mismatch/)
  await untilSound(world, 3)
})

test('without a log in the inventory, a start that failed is not advised again', async () => {
  writeFileSync(world.lab.inventory, inventoryText(world).replaceAll(/^ +log: .*\n/gm, ''))
  await stopWithDamagedLog()
  await expect(followUntilHealthy(world)).rejects.toThrow(/etcd-start-members.* failed: .*crc mismatch/s)
  expect(runbooksOf(await followUntilHealthy(world))).toEqual(['etcd-replace-member'])
  await untilSound(world, 3)
})

test('force-new-cluster that was left in a file is removed', async () => {
  const { layout } = follower()
  const before = readFileSync(layout.environment, 'utf8')
  appendFileSync(layout.environment, 'ETCD_FORCE_NEW_CLUSTER=true\n')
  expect(runbooksOf(await followUntilHealthy(world))).toEqual(['shell'])
  expect(readFileSync(layout.environment, 'utf8')).toBe(before)
})

test('after a member was removed by hand, its data is removed, and a third voter is added', async () => {
  const leader = await leaderNow(world)
  const [name = '', host = ''] =
    Object.entries(whoIsWhere(world).hosts).find(([other]) => other !== leader) ?? []
  const members = await etcdctl(world, host, ['member', 'list'])
  const id =
    members.output
      .split('\n')
      .find((line) => line.includes(` ${name},`))
      ?.split(',')[0] ?? ''
  await until(
    `etcd to remove ${name}`,
    async () => {
      const { code } = await etcdctl(world, whoIsWhere(world).hosts[leader] ?? '', ['member', 'remove', id])
      return code === 0
    },
    30_000,
  )
  expect(
    await followAdvice(
      world,
      new RegExp(`^The inventory lists ${name} on ${host}, but it is not in the member list`),
    ),
  ).toEqual([])
  expect(await followAdvice(world, /^demo has 2 voting members/)).toEqual([])
  expect(await membersNow(world)).toHaveLength(3)
})

test('different quotas are made equal', async () => {
  const [host = ''] = Object.values(whoIsWhere(world).hosts)
  appendFileSync(world.lab.host(host).layout.environment, 'ETCD_QUOTA_BACKEND_BYTES=4294967296\n')
  await world.lab.run(host, 'etcd-stop')
  await world.lab.run(host, 'etcd-start')
  await leaderNow(world)
  expect(await followAdvice(world, /^The quotas differ/)).toEqual([])
})
