import { expect, jest, test } from '@jest/globals'
import type { Visit } from './visit.ts'

const ids = Array.from({ length: 40 }, (_, at) => `run-${at}`)
const describeRun = jest.fn(async (_connection: unknown, id: string) => ({
  ...{ id, runbook: 'ask', open: true },
  status: { view: { waiting: {} } },
}))
jest.mock('../client/run.ts', () => ({
  listRuns: async () => ids.map((id) => ({ id, runbook: 'ask', phase: 'waiting' })),
  describeRun: (connection: unknown, id: string) => describeRun(connection, id),
}))

test('the count on every page reads only the questions that are new or were decided here', async () => {
  const { waitingCount, waitingPage } = await import('./waiting-page.ts')
  const { forgetRun } = await import('./run-page.ts')
  const visit = { may: () => false } as unknown as Visit
  const readsOf = async (work: (visit: Visit) => Promise<unknown>) => {
    describeRun.mockClear()
    await work(visit)
    return describeRun.mock.calls.length
  }
  expect([await readsOf(waitingCount), await readsOf(waitingCount)]).toEqual([40, 0])
  ids.push('new')
  forgetRun('run-0')
  expect([await readsOf(waitingCount), await readsOf(waitingPage)]).toEqual([2, 41])
})
