import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { approve, failureMessage } from '../hosts/decisions.ts'
import { untilLeaderless } from '../support/recovery.ts'
import { startRun, startWorld, type World } from '../support/world.ts'
import { corruptValue, valuesOf } from '../support/wrong-data.ts'

/** Two of five members survive, with different data. Only an operator can decide which one is correct. */

let world: World
let key: string

beforeAll(async () => {
  world = await startWorld({ members: 5, spares: 0 })
  key = await corruptValue(world, 'h2')
  for (const host of ['h3', 'h4', 'h5']) await world.lab.stopHost(host)
  await untilLeaderless(world)
})
afterAll(() => world?.close())

test('the run shows the difference, and restores the cluster from the member that a person chooses', async () => {
  const recover = (inputs: object) =>
    startRun(world.connection, 'etcd-restore-survivor', {
      cluster: 'demo',
      stable: '1s',
      acknowledgeUnreachable: ['h3', 'h4', 'h5'],
      ...inputs,
    })
  expect(await failureMessage(await recover({}))).toMatch(
    /have diverged.*one of the databases may be corrupted.*-i host=h1 .*-i host=h2 /s,
  )

  const run = await recover({ host: 'h1' })
  expect(await approve(run)).toContain('from the data of etcd-1 on h1')
  const { outputs } = await run.result()
  expect(outputs).toMatchObject({ survivor: 'etcd-1', agree: true, left: ['etcd-3', 'etcd-4', 'etcd-5'] })
  expect(await valuesOf(world, key)).toEqual(['the right value', 'the right value'])
})
