import { existsSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals'
import { quorateProcess } from '../support/cli-process.ts'
import {
  lastRelease,
  parkContinuousBackup,
  type Parked,
  parkIncident,
  parkRecovery,
  startReleasedWorld,
} from '../support/open-runs.ts'
import { reportOn } from '../support/witness.ts'
import { type ServerProcess, workerProcess, type World } from '../support/world.ts'
import { requireWorker } from '../../client/connection.ts'
import { Unreachable } from '../../client/errors.ts'

/**
 * A replay runs no activities, so this tests the current actions with the programs and data left by the last release.
 */

const withRelease = existsSync(lastRelease) ? describe : describe.skip

withRelease('work that a worker of the last release began is finished by a worker of today', () => {
  let world: World
  let today: ServerProcess
  let parked: Readonly<Record<'recovery' | 'incident' | 'backup', Parked>>
  let upgradedMs: number
  let besideOld: unknown
  let clientOfOld: unknown

  beforeAll(async () => {
    world = await startReleasedWorld()
    const [recovery, incident, backup] = await Promise.all([
      parkRecovery(world),
      parkIncident(world),
      parkContinuousBackup(world),
    ])
    parked = { recovery, incident, backup }
    besideOld = await workerProcess(world.environment, world.directory).start().catch(String)
    clientOfOld = await requireWorker(world.connection).catch((error: unknown) => error)
    await world.worker.stop()
    await backup.put('without-a-worker')
    upgradedMs = Date.now()
    today = workerProcess(world.environment, world.directory)
    await today.start()
  })
  afterAll(async () => {
    await today?.stop()
    await world?.close()
  })

  /** Returns the process IDs of the workers that handled a workflow's tasks before and after the upgrade. */
  async function workersOf(id: string) {
    const { events } = await world.connection.client.workflow.getHandle(id).fetchHistory()
    const [before, after] = [new Set<number>(), new Set<number>()]
    for (const { eventTime, ...event } of events ?? []) {
      // A task's start event has no identity if another event arrived while the task was handling an update
      // (Temporal's `convertSpeculativeWorkflowTaskToNormal`, service/history/workflow/workflow_task_state_machine.go).
      const task = event.workflowTaskCompletedEventAttributes ?? event.activityTaskCompletedEventAttributes
      const atMs = Number(eventTime?.seconds) * 1000 + (eventTime?.nanos ?? 0) / 1e6
      if (task) (atMs < upgradedMs ? before : after).add(Number(/(\d+)@/.exec(task.identity ?? '')?.[1]))
    }
    return { before: [...before], after: [...after] }
  }

  test.each(['recovery', 'incident', 'backup'] as const)('the %s', async (name) => {
    await parked[name].finish()
    const { before, after } = await workersOf(parked[name].id)
    expect(after).toEqual([today.pid()])
    expect(before).toHaveLength(1)
    expect(() => process.kill(before[0] ?? 0, 0)).toThrow('ESRCH')
  })

  test('a worker of today did not start beside it, and a client gave it no runs', () => {
    expect(clientOfOld).toBeInstanceOf(Unreachable)
    expect(besideOld).toMatch(/ended at once.*cannot be shared.*quorate\/0\.4\.0/s)
  })

  test('the audit log that both have written is intact, and reports the recovery', async () => {
    const { answer, recovery } = await reportOn(world.environment, parked.recovery.id)
    expect([answer.outcome, recovery?.source?.kind]).toEqual(['done', 'snapshot'])
    expect(await quorateProcess(['audit', 'verify'], world.environment)).toMatchObject({ code: 0 })
  })
})
