import { expect, test } from '@jest/globals'
import { sampleSurvey } from '../../../../test/support/samples/survey.ts'
import { diagnose } from './diagnose.ts'
import { judgeInventory } from './inventory.ts'

test('a host that was left out and cannot be checked is reported with the reason', () => {
  const h4 = { leftOut: true, service: 'unknown', failed: { service: 'out of memory' } } as const
  expect(judgeInventory(sampleSurvey({ host: { h4 } }))).toMatchObject([
    {
      code: 'inventory-host-left-out',
      evidence: { host: 'h4', seen: expect.stringContaining('out of memory') },
    },
  ])
})

test.each([
  [13, 1],
  [29, 1],
  [30, 0],
])('a certificate with %i days left gives %i finding in both checks', (days, count) => {
  const certificates = [{ path: '/pki/peer.crt', endsAt: '2026-12-01T10:00:00.000Z', days }]
  const seen = sampleSurvey({ host: { h1: { certificates } } })
  expect([judgeInventory(seen).length, diagnose(seen).length]).toEqual([count, count])
})
