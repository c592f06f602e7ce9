import { expect, test } from '@jest/globals'
import type { MemberStatus } from '../../dsl/inventory/member-status.ts'
import { plainText } from './message.ts'
import { runMessage } from './run-message.ts'

const member = (name: string): MemberStatus => ({
  name,
  host: `host-of-${name}`,
  reachable: true,
  serves: 'no',
  healthy: false,
  why: 'It names no leader.',
  isLeader: false,
  isLearner: false,
  version: '3.6.16',
  lag: 0,
})

test('an old state of the members is shown with its age', () => {
  const run = { id: 'r', runbook: 'r', open: true, startedMs: 0, progress: [] }
  const sight = { atMs: 1_000, members: [member('etcd-1'), member('etcd-2')] }
  expect(plainText(runMessage({ ...run, sight }, 2_000))).toContain(
    'Members: 0 of 2 healthy, no leader (not etcd-1, etcd-2)',
  )
  expect(plainText(runMessage({ ...run, sight }, 13_000))).toContain(
    'Members: 0 of 2 healthy, no leader, as seen 12.0 s ago (not etcd-1, etcd-2)',
  )
})
