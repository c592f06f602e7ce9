import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from '@jest/globals'
import type { RunMemo } from '../../workflows/contract/run-api.ts'
import { campaignTest, sampled } from '../support/breadth.ts'
import { decide, failureOf, waitingOf } from '../hosts/decisions.ts'
import { corruptValue, makeLeader, valuesOf } from '../support/wrong-data.ts'
import { until } from '../support/until.ts'
import {
  type Inputs,
  leaderNow,
  membersNow,
  type Started,
  startRun,
  startWorld,
  whoIsWhere,
  type World,
} from '../support/world.ts'
import { fieldsOf, listOf } from '../../activities/common/given.ts'

/** The leader has different data from the other members. etcd itself does not detect this. */

const stopOne = `runbook: 1
name: stop-one
title: Stop a member without asking anything
inputs:
  cluster: { type: cluster, description: C }
  host: { type: string, description: H }
cluster: \${{ inputs.cluster }}
steps:
  - uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: '\${{ inputs.host }}' }
`

const own = mkdtempSync(join(tmpdir(), 'quorate-wrong-data-'))
let world: World
/** The member with the wrong data. */
let wrong: string
/** The key with the wrong value. */
let key: string

const begin = (runbook: string, inputs: Inputs = {}, memo: RunMemo = { by: 'bob' }): Promise<Started> =>
  startRun(world.connection, runbook, { cluster: 'demo', ...inputs }, memo)
const hostOf = (member: string): string => world.lab.members[member] ?? ''
const correct = (): readonly string[] => Object.keys(world.lab.members).filter((member) => member !== wrong)

beforeAll(async () => {
  writeFileSync(join(own, 'stop-one.yaml'), stopOne)
  world = await startWorld({ spares: 2, settings: { QUORATE_RUNBOOKS: own } })
  wrong = await leaderNow(world)
  key = await corruptValue(world, hostOf(wrong))
  await makeLeader(world, wrong)
})
afterAll(async () => {
  await world?.close()
  rmSync(own, { recursive: true, force: true })
})

test('etcd-inspect names the member and advises to replace it', async () => {
  const { outputs } = await (await begin('etcd-inspect')).result()
  // On a busy machine, a member really is slow.
  const findings = listOf(outputs['findings']).filter((one) => fieldsOf(one)['code'] !== 'member-slow')
  expect({ ...outputs, findings }).toMatchObject({
    runbooks: ['etcd-replace-member'],
    findings: [{ code: 'member-corrupt', member: wrong, remedy: { plan: 'accepted' } }],
  })
})

const refusing: readonly [string, () => Inputs][] = [
  ['etcd-remove-member', () => ({ member: correct()[0] })],
  ['etcd-shrink', () => ({ members: correct(), ask: false })],
  ['etcd-replace-member', () => ({ member: correct()[1], to: 'h4' })],
  ['etcd-migrate-node', () => ({ member: correct()[1], to: 'h4' })],
  ['etcd-rolling-restart', () => ({})],
]
test.each(sampled(refusing))(
  '%s refuses to take a correct member out of service, and changes nothing',
  async (runbook, inputs) => {
    const run = await begin(runbook, inputs())
    expect((await failureOf(run)).message).toMatch(
      /has (different data|data that differs) from the majority|its data differs from the majority/,
    )
    expect(await valuesOf(world, key)).toHaveLength(3)
  },
)

test('the guard refuses a runbook that does not check the data itself', async () => {
  const run = await begin('stop-one', { host: hostOf(correct()[0] ?? '') })
  const { failure } = await waitingOf(run)
  expect(failure).toMatchObject({ kind: 'refused', guard: 'data' })
  expect(failure.message).toMatch(
    new RegExp(`was not taken out of service: ${wrong} has data that differs from the majority`),
  )
  await decide(run, 'abort')
  await failureOf(run)
})

test('a backup is taken from a correct member and names the wrong one', async () => {
  const { outputs } = await (await begin('etcd-backup')).result()
  expect(correct()).toContain(outputs['from'])
  expect(outputs).toMatchObject({ differing: [wrong] })
})

campaignTest('after its replacement all members have the right value', async () => {
  await (await begin('etcd-replace-member', { member: wrong, to: 'h4', stable: '500ms' })).result()
  expect(await valuesOf(world, key)).toEqual(Array.from({ length: 3 }, () => 'the right value'))
})

campaignTest('if the two last members differ, a replacement needs an override of the guard', async () => {
  const [dead = '', kept = '', other = ''] = Object.keys(whoIsWhere(world).hosts)
  const host = (member: string): string => whoIsWhere(world).hosts[member] ?? ''
  key = await corruptValue(world, host(other))
  await makeLeader(world, kept)
  await world.lab.kill(host(dead))
  await leaderNow(world)
  const replace = (member: string, memo?: RunMemo) =>
    begin('etcd-replace-member', { member, to: host(member), stable: '500ms' }, memo)
  const before = await membersNow(world)

  const refused = await replace(dead)
  const { failure } = await waitingOf(refused)
  expect(failure).toMatchObject({ kind: 'refused', guard: 'data' })
  expect(failure.message).toMatch(
    /no backup of demo was taken: the members have different data, and no majority/,
  )
  await decide(refused, 'abort')
  await failureOf(refused)
  expect((await membersNow(world)).map(({ memberId }) => memberId)).toEqual(
    before.map(({ memberId }) => memberId),
  )

  const run = await replace(dead, { by: 'bob', override: ['data'], reason: `${kept} has the right keys` })
  for (let ask = 1; ; ask++) {
    await until(`question ${ask}, or the end of the run`, async () => {
      const { view } = await run.status()
      return view.phase === 'done' || view.waiting?.ask === ask
    })
    const { view } = await run.status()
    if (view.phase === 'done') break
    expect(view.waiting?.approval?.message).toMatch(/^Override guard "data"\?/)
    await run.handle.executeUpdate('approve', { args: [{ by: 'ada', ask }] })
  }
  expect((await run.result()).outputs['problems']).toEqual([
    expect.stringMatching(new RegExp(`^${other} has different data from the majority`)),
  ])
  await (await replace(other)).result()
  expect(await valuesOf(world, key)).toEqual(Array.from({ length: 3 }, () => 'the right value'))
})

campaignTest(
  'a drill fails if a value differs in the backup although the key was not written since',
  async () => {
    const { hosts } = whoIsWhere(world)
    await (await begin('etcd-backup')).result()
    await corruptValue(world, ...Object.values(hosts))
    const { name: spare } = whoIsWhere(world).free
    expect((await failureOf(await begin('etcd-backup-drill', { host: spare }))).message).toMatch(
      /has different values in the backup and in the cluster/,
    )
  },
)
