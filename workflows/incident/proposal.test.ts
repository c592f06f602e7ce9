import { expect, test } from '@jest/globals'
import { rowsOf } from '../../views/run/lines.ts'
import { handOverOf, proposalOf } from './proposal.ts'

test.each([
  [['etcdNoLeader'], 'etcdNoLeader on demo: needs manual action'],
  [
    ['etcdInsufficientMembers', 'etcdMembersDown', 'etcdHighNumberOfLeaderChanges'],
    'etcdInsufficientMembers and 2 more on demo: needs manual action',
  ],
  [['x'.repeat(100)], 'Alert on demo: needs manual action'],
])('the title for the alerts %j keeps its request', (names, title) => {
  const alerts = names.map((name) => ({
    id: name,
    name,
    instance: '',
    summary: '',
    firedMs: 0,
    receivedMs: 0,
  }))
  const { summary } = handOverOf({ cluster: 'demo', alerts, lines: [], cause: '' })
  expect([summary, rowsOf(summary) <= 2]).toEqual([title, true])
})

test.each([
  [6, '… and 1 more finding ('],
  [7, '… and 2 more findings ('],
])('of %i findings, those after the fifth are counted', (length, count) => {
  const lines = Array.from({ length }, () => 'A finding.')
  expect(handOverOf({ cluster: 'demo', alerts: [], lines, cause: '' }).approval.message).toContain(count)
})

test.each([
  ['', false],
  [[], false],
  ['h3', true],
  [['h2', 'h3'], true],
])('acknowledgeUnreachable=%j asks for a confirmation: %s', (acknowledgeUnreachable, isAsked) => {
  const plan = {
    runbook: 'etcd-replace-member',
    title: 'Replace a member',
    given: {},
    inputs: { acknowledgeUnreachable },
    verdict: { kind: 'ready' },
    steps: [],
    approvals: [],
    noReturn: [],
    open: [],
    durations: { runs: 0, byStep: {} },
  }
  const { approval } = proposalOf({ cluster: 'demo', alerts: [], lines: [], cause: '' }, plan as never)
  expect([approval.brief, approval.message].map((text) => /you confirm/i.test(text ?? ''))).toEqual([
    isAsked,
    isAsked,
  ])
})
