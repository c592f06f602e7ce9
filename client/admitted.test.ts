import { expect, test } from '@jest/globals'
import type { RequestSummary } from '../workflows/contract/ports.ts'
import type { RunStatus } from '../workflows/contract/run-api.ts'
import { withAdmittedRequest } from './admitted.ts'
import type { TemporalConnection } from './connection.ts'

const admitted: RequestSummary = { runbook: 'tune', by: 'ada', reason: 'CHG-7', inputs: { quota: '16 MiB' } }
const harmless = { ...admitted, inputs: { quota: '8 GiB' } }

test.each<[string, RequestSummary | undefined, () => Promise<RequestSummary | undefined>, RequestSummary]>([
  ['the same request', admitted, async () => admitted, { ...admitted, source: 'admission' }],
  ['no request, from an older worker', undefined, async () => admitted, { ...admitted, source: 'admission' }],
  ['other inputs', harmless, async () => admitted, { ...admitted, source: 'contradicted' }],
  ['an admission that does not exist', { ...harmless, source: 'admission' }, async () => undefined, harmless],
  [
    'anything, while the log is down',
    harmless,
    () => Promise.reject(new Error('down')),
    { ...harmless, source: 'unreadable' },
  ],
])('a run that claims %s', async (_, requested, readRequest, shown) => {
  const status = {
    run: { runbook: 'tune' },
    view: { waiting: { approval: {}, requested } },
  } as unknown as RunStatus
  const { view } = await withAdmittedRequest({ readRequest } as unknown as TemporalConnection, 'key', status)
  expect(view.waiting?.requested).toEqual(shown)
})
