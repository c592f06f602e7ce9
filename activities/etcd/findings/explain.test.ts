import { expect, test } from '@jest/globals'
import { found, findingMessage } from './explain.ts'

const certificate = { path: '/pki/client.crt', endsAt: '2026-12-01T10:00:00.000Z', cluster: 'demo' }

test.each([
  [1, 'is 1 entry behind', 'expires in 1 day ('],
  [2, 'is 2 entries behind', 'expires in 2 days ('],
])('a count of %d agrees with its noun', (count, lag, expiry) => {
  expect(findingMessage(found('member-lags', { member: 'etcd-1', lag: count, maxLag: 0 }))).toContain(lag)
  expect(findingMessage(found('worker-certificate-expires', { ...certificate, days: count }))).toContain(
    expiry,
  )
})
