import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from '@jest/globals'
import { fill } from '../../lab/writer.ts'
import { type Application, withApplication } from '../application/application.ts'
import { noViolations, violationsIn, watchRestarts } from '../application/checks.ts'
import type { RegisterOperation } from '../application/history.ts'
import { checkLinearizability } from '../application/linearizability.ts'
import { useRegister } from '../application/register.ts'
import { whileInUse } from '../application/undisturbed.ts'
import { openEtcd3 } from '../support/etcd3-requests.ts'
import { eventually } from '../support/until.ts'
import { type Inputs, putBallast, startRun, startWorld, type World } from '../support/world.ts'

/** Shows that each check of the tests' application fails without its protection. test/procedures has the usual cases. */

let world: World
beforeEach(async () => {
  world = await startWorld({ spares: 0 })
})
afterEach(() => world?.close())

const run = async (runbook: string, inputs: Inputs = {}) =>
  (await startRun(world.connection, runbook, { cluster: 'demo', ...inputs })).result()

/** Restores a backup that lacks the latest writes and names a former holder of the lock. */
async function restoreOldBackup(application: Application, inputs: Inputs): Promise<void> {
  await run('etcd-backup')
  await application.passLock()
  // These revisions put the watchers well ahead of the backup.
  await fill(world.endpoints, 5000)
  await application.untilWorking()
  const hosts = Object.values(world.lab.members)
  for (const host of hosts) await world.lab.kill(host)
  for (const host of hosts) rmSync(join(world.lab.host(host).layout.dataDir, 'member'), { recursive: true })
  await run('etcd-restore-snapshot', { approved: true, stable: '500ms', ...inputs })
}

const historyOfRestore = async (inputs: Inputs) =>
  (await withApplication(world, { ttlSeconds: 3600 }, (application) => restoreOldBackup(application, inputs)))
    .history

test('a restore frees the lock once its last holder cannot trust it, and its lost writes are not linearizable', async () => {
  const { history } = await withApplication(world, { ttlSeconds: 60 }, async (application) => {
    await restoreOldBackup(application, {})
    await application.untilLocked()
  })
  expect(violationsIn(history)).toEqual(noViolations)
  expect(watchRestarts(history)).toEqual([1, 1, 1])
  expect(await checkLinearizability(history.operations)).toBe('Illegal')
})

test('a restore that keeps the leases gives the lock two holders', async () => {
  const history = await historyOfRestore({ keepLeases: true })
  expect(violationsIn(history)).toEqual({ ...noViolations, overlappingHolds: [expect.anything()] })
})

test('a restore that keeps the revision lets watchers miss writes without telling them', async () => {
  const history = await historyOfRestore({ bump: 0 })
  const { unseenWrites, staleResponses, overlappingHolds } = violationsIn(history)
  expect(unseenWrites).not.toEqual([])
  expect(staleResponses).not.toEqual([])
  expect(overlappingHolds).toEqual([])
  expect(watchRestarts(history)).toEqual([0, 0, 0])
})

test('reads from a lagging member are linearizable only if they need the quorum', async () => {
  const [first = '', , last = ''] = world.endpoints
  const current = openEtcd3(`http://${first}`, 5000)
  const lagging = openEtcd3(`http://${last}`, 5000)
  const operations: RegisterOperation[] = []
  const register = { key: 'register', operations }
  try {
    await world.lab.freeze('h3')
    await eventually(() => useRegister(current, register))
    // The ballast fills the frozen member's socket buffers, so that the next write never reaches it.
    await eventually(() => putBallast({ endpoints: [first] }, 64 * 2 ** 20))
    await eventually(() => useRegister(current, register))
    for (const host of ['h1', 'h2']) await world.lab.kill(host)
    await world.lab.thaw('h3')

    await useRegister(lagging, register).catch(() => undefined)
    expect(await checkLinearizability(operations)).toBe('Ok')

    const before = operations.length
    await eventually(async () => {
      await useRegister(lagging, { ...register, serializable: true }).catch(() => undefined)
      expect(operations.length).toBeGreaterThan(before)
    })
    expect(await checkLinearizability(operations)).toBe('Illegal')
  } finally {
    current.close()
    lagging.close()
  }
})

test('a rolling restart and maintenance keep every guarantee', async () => {
  const { lost } = await whileInUse(world, async () => {
    await run('etcd-rolling-restart', { soak: '500ms' })
    await run('etcd-maintenance', { members: 'all', soak: '500ms', acknowledgeLeases: true })
  })
  expect(lost).toEqual([])
})
