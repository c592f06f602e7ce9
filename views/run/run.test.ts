import { expect, test } from '@jest/globals'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { memberView } from './run.ts'

const unreachable: MemberStatus = {
  name: 'etcd-2',
  host: 'h2',
  reachable: false,
  serves: 'unknown',
  healthy: false,
  why: '',
  isLeader: false,
  isLearner: false,
  version: '',
  lag: 0,
  unreachableSinceMs: 0,
}

test.each([
  'etcd-2 is not responding: connection refused',
  'etcd-2 rejected the request: permission denied',
  // Earlier releases stored this wording.
  'etcd-2 does not answer: connection refused',
])('an unreachable member is shown with its whole reason: %s', (why) => {
  expect(memberView({ ...unreachable, why }, 3000).word).toBe(`unknown for 3.0 s: ${why}`)
})

test('an unreachable member without a reason is shown with its state only', () => {
  expect(memberView({ ...unreachable, serves: 'no' }, 3000).word).toBe('unreachable for 3.0 s')
})
