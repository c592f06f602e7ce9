import { expect, test } from '@jest/globals'
import { WorkflowNotFoundError } from '@temporalio/client'
import { schedulePrefix } from '../dsl/policy/signed.ts'
import type { TemporalConnection } from './connection.ts'
import { listSchedules } from './schedule.ts'

test('the last runs of many schedules are looked up together', async () => {
  const schedules = Array.from({ length: 100 }, (_, at) => ({
    scheduleId: `${schedulePrefix}s${at}`,
    state: {},
    info: { recentActions: [{ action: { workflow: { workflowId: `r${at}` } } }], nextActionTimes: [] },
  }))
  let [pending, most] = [0, 0]
  async function describe(): Promise<never> {
    most = Math.max(most, ++pending)
    await Promise.resolve()
    pending--
    throw new WorkflowNotFoundError('', '', undefined)
  }
  const connection = {
    taskQueue: 'quorate',
    ask: (work: () => unknown) => work(),
    client: { schedule: { list: () => schedules }, workflow: { getHandle: () => ({ describe }) } },
  } as unknown as TemporalConnection
  expect([(await listSchedules(connection)).length, most]).toEqual([100, 32])
})
