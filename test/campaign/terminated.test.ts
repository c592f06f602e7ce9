import { rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { afterEach, expect, test } from '@jest/globals'
import { createEnvironment } from '../../activities/environment.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { readInventory } from '../../dsl/inventory/inventory-file.ts'
import { actionRunner } from '../support/lab-actions.ts'
import { followUntilHealthy } from '../support/follow-advice.ts'
import { terminateAtNextChange } from '../support/terminate.ts'
import { untilSound } from '../support/membership.ts'
import {
  type Inputs,
  inventoryText,
  jobsOf,
  leaderNow,
  startRun,
  startWorld,
  whileWriting,
  whoIsWhere,
  withClient,
  type World,
} from '../support/world.ts'

/** Terminates a run at each of its changes in turn. Following etcd-inspect's advice must lead to a healthy cluster. */

let world: World
afterEach(() => world?.close())

const terminateAtNext = async (runbook: string, inputs: Inputs, done: Set<string>): Promise<boolean> =>
  terminateAtNextChange(
    await startRun(world.connection, runbook, { cluster: 'demo', ...inputs }),
    done,
    (key) =>
      jobsOf(world, key).map(
        ({ job, starts, codes }) => `${job} ${codes.length < starts ? 'runs' : 'ended'}`,
      ),
  )

/** Terminates the runbook at each change while a client writes. Returns the runbooks that were recommended. */
async function adviceAfterEachChange(
  runbook: string,
  prepare: () => Inputs | Promise<Inputs>,
  upkeep: readonly string[] = [],
): Promise<readonly string[]> {
  const done = new Set<string>()
  const advised = new Set<string>()
  const { lost } = await whileWriting(world, async () => {
    while (await terminateAtNext(runbook, await prepare(), done)) {
      const steps = await followUntilHealthy(world, upkeep).catch((error: Error) => {
        throw new Error(`Terminated at ${[...done].at(-1)}: ${error.message}`)
      })
      for (const step of steps) advised.add(step.runbook)
      await untilSound(world, Object.keys(whoIsWhere(world).hosts))
    }
  })
  expect(lost).toEqual([])
  return [...advised].toSorted()
}

async function follower(): Promise<{ readonly member: string; readonly host: string }> {
  const leader = await leaderNow(world)
  const [member = '', host = ''] =
    Object.entries(whoIsWhere(world).hosts).find(([name]) => name !== leader) ?? []
  return { member, host }
}

const quick = { stable: '200ms' }

test('a move', async () => {
  world = await startWorld()
  const inputs = async () => ({
    member: (await follower()).member,
    to: whoIsWhere(world).free.name,
    ...quick,
  })
  expect(await adviceAfterEachChange('etcd-migrate-node', inputs)).toEqual([
    'etcd-finish-move',
    'etcd-start-members',
  ])
}, 1_200_000)

test('the replacement of a dead member', async () => {
  world = await startWorld()
  const inputs = async () => {
    const { member, host } = await follower()
    await world.lab.kill(host)
    return { member, to: whoIsWhere(world).free.name, ...quick }
  }
  expect(await adviceAfterEachChange('etcd-replace-member', inputs, ['etcd-expand'])).toEqual(
    expect.arrayContaining(['etcd-expand', 'etcd-finish-join', 'etcd-remove-member', 'etcd-start-members']),
  )
  await untilSound(world, 3)
}, 1_200_000)

test('a restart', async () => {
  world = await startWorld()
  const advised = await adviceAfterEachChange('etcd-rolling-restart', () => ({ soak: '200ms' }))
  expect(advised.filter((runbook) => runbook !== 'etcd-start-members')).toEqual([])
})

/** Stops all members and deletes the data of all but the first. Returns the first member's host. */
async function loseQuorum(): Promise<string> {
  await untilSound(world, 3)
  const [survivor = '', ...others] = Object.values(whoIsWhere(world).hosts)
  for (const host of [...others, survivor]) await world.lab.run(host, 'etcd-stop')
  for (const host of others) rmSync(world.lab.host(host).layout.dataDir, { recursive: true })
  return survivor
}

async function followKeeping(keys: number): Promise<readonly string[]> {
  const steps = await followUntilHealthy(world)
  await untilSound(world, 3)
  expect((await withClient(world, (client) => client.keys('round/', 100))).keys).toHaveLength(keys)
  return steps.map(({ runbook }) => runbook)
}

test('a restore from a survivor', async () => {
  world = await startWorld()
  const done = new Set<string>()
  for (let round = 1; ; round++) {
    await withClient(world, (client) => client.putAll([[`round/${round}`, 'kept']]))
    await loseQuorum()
    if (!(await terminateAtNext('etcd-restore-survivor', { approved: true, ...quick }, done))) break
    await followKeeping(round).catch((error: Error) => {
      throw new Error(`Terminated at ${[...done].at(-1)}: ${error.message}`)
    })
  }
  expect(done.size).toBeGreaterThan(10)
}, 1_800_000)

// The next step starts so quickly that terminating a run rarely leaves this state.
test('a restore that has only set the survivor aside', async () => {
  world = await startWorld()
  await withClient(world, (client) => client.putAll([['round/1', 'kept']]))
  const host = await loseQuorum()
  const file = world.lab.inventory
  const read = readInventory({ file, text: inventoryText(world), baseDirectory: dirname(file), home: '/' })
  if (!read.ok) throw new Error(JSON.stringify(read.problems))
  const environment = createEnvironment({ loadInventory: async () => read.value, record: unrecorded })
  try {
    const act = actionRunner(environment)
    for (const action of ['service.disable', 'dir.setAside']) await act(action, { host }, { quorum: 'lost' })
  } finally {
    await environment.close()
  }
  expect(await followKeeping(1)).toEqual(['etcd-recover'])
})
