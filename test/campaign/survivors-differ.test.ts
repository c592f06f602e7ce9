import { afterAll, beforeAll, expect, test } from '@jest/globals'
import { approve, decide, failureOf, waitingOf } from '../hosts/decisions.ts'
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
  const undecided = await recover({})
  const { approval } = await waitingOf(undecided)
  expect(approval?.message).toMatch(
    /have different data: at revision \d+, etcd-1 has \w+, etcd-2 has \w+\.\n.*To use another member's data, reject this/s,
  )
  await undecided.handle.executeUpdate('reject', { args: [{ by: 'ada', comment: 'look at the keys first' }] })
  await decide(undecided, 'rollback')
  await failureOf(undecided)

  const run = await recover({ host: 'h1' })
  expect(await approve(run)).toContain('from the data of etcd-1 on h1')
  const { outputs } = await run.result()
  expect(outputs).toMatchObject({ survivor: 'etcd-1', agree: true, left: ['etcd-3', 'etcd-4', 'etcd-5'] })
  expect(await valuesOf(world, key)).toEqual(['the right value', 'the right value'])
})
