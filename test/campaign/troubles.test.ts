import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import fc from 'fast-check'
import { seed } from '../support/breadth.ts'
import { endOf } from '../support/end-of-run.ts'
import {
  type Inputs,
  leaderNow,
  startRun,
  startWorld,
  whileWriting,
  whoIsWhere,
  type World,
} from '../support/world.ts'
import { corruptValue, makeLeader, valuesOf } from '../support/wrong-data.ts'

/**
 * Runs the runbooks that remove, restore or back up members while random members out of five are corrupted, dead or
 * frozen. A run can refuse or succeed, but afterwards the cluster must still have the majority's data.
 */

interface Faults {
  readonly corrupt: string
  /** True if the corrupted member is the leader. */
  readonly leads: boolean
  readonly dead?: string
  readonly hung?: string
}

const names = ['h1', 'h2', 'h3', 'h4', 'h5']
const faults = fc
  .tuple(fc.shuffledSubarray(names, { minLength: 3 }), fc.boolean(), fc.boolean(), fc.boolean())
  .map(([[corrupt = '', dead = '', hung = ''], leads, dies, hangs]): Faults => ({
    corrupt,
    leads,
    ...(dies && { dead }),
    ...(hangs && { hung }),
  }))

const runbooks: readonly (readonly [string, (member: string, spare: string) => Inputs])[] = [
  ['etcd-remove-member', (member) => ({ member, margin: 0, stable: '200ms' })],
  ['etcd-shrink', () => ({ size: 3, ask: false, stable: '200ms' })],
  ['etcd-replace-member', (member, to) => ({ member, to, stable: '200ms' })],
  ['etcd-replace-members', (member, to) => ({ members: [member], hosts: [to], ask: false, stable: '200ms' })],
  ['etcd-backup', () => ({})],
  ['etcd-recover', () => ({ stable: '200ms' })],
  ['etcd-restore-survivor', () => ({ stable: '200ms' })],
  ['etcd-restore-snapshot', () => ({ stable: '200ms' })],
]

describe.each(fc.sample(faults, { numRuns: 3, seed }))('%j', ({ corrupt, leads, dead, hung }) => {
  let world: World
  let key: string
  beforeAll(async () => {
    world = await startWorld({ members: 5, spares: 2 })
    key = await corruptValue(world, corrupt)
    const name = Object.keys(world.lab.members).find((member) => world.lab.members[member] === corrupt)
    if (leads && name !== undefined) await makeLeader(world, name)
    if (dead !== undefined) await world.lab.kill(dead)
    if (hung !== undefined) await world.lab.freeze(hung)
    await leaderNow(world)
  })
  afterAll(() => world?.close())

  test.each(runbooks.map(([runbook, inputsFor], at) => ({ runbook, inputsFor, at })))(
    '$runbook keeps the data that most members had',
    async ({ runbook, inputsFor, at }) => {
      const { hosts, free } = whoIsWhere(world)
      const members = Object.keys(hosts)
      const member = members[(at + seed) % members.length] ?? ''
      const inputs = { cluster: 'demo', ...inputsFor(member, free.name || (hosts[member] ?? '')) }
      const { lost } = await whileWriting(world, async () =>
        endOf(await startRun(world.connection, runbook, inputs)),
      )
      expect(lost).toEqual([])
      const values = await valuesOf(world, key)
      const right = values.filter((value) => value === 'the right value')
      expect(right.length).toBeGreaterThanOrEqual(Math.ceil(values.length / 2))
    },
  )
})
