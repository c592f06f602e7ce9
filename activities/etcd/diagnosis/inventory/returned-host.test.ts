import { expect, test } from '@jest/globals'
import type { RecordedRecovery } from '../../../engine/action/action.ts'
import { approvalIn, judgeReturned, type ReturnedHost } from './returned-host.ts'

const removal = (given: object) => ({ action: 'inventory.remove', with: { keepHost: false, ...given } })
const recovery: RecordedRecovery = {
  id: 'r1',
  inputs: { acknowledgeUnreachable: ['h2'] },
  steps: [removal({ formerId: 'old' })],
}

test.each<[string, Partial<RecordedRecovery>, string | undefined]>([
  ['names the host', {}, 'old'],
  ['names another host', { inputs: { acknowledgeUnreachable: ['h22'] } }, undefined],
  ['was rejected or rolled back', { steps: [] }, undefined],
  ['kept all hosts', { steps: [removal({ keepHost: true })] }, undefined],
  ['kept the cluster ID', { steps: [removal({})] }, ''],
  [
    'was called by another runbook',
    { inputs: {}, steps: [{ action: 'x', with: { acknowledgeUnreachable: ['h2'] } }, ...recovery.steps] },
    'old',
  ],
])('a recovery that %s', (_, differs, formerId) => {
  expect(approvalIn({ ...recovery, ...differs }, 'h2')?.formerId).toBe(formerId)
})

const dataOf = (clusterId: string, memberId = 'm2'): ReturnedHost['data'] => ({
  identity: { clusterId, memberId },
  open: 'yes',
})
const back: ReturnedHost = {
  cluster: 'demo',
  host: 'h2',
  service: 'running',
  data: dataOf('old'),
  approvals: [{ run: 'r1', formerId: 'old' }],
  current: { clusterId: 'new', memberIds: ['m1'] },
}
const sameId = [{ run: 'r1', formerId: '' }]
const closed = { identity: { clusterId: 'old', memberId: 'm2' }, open: 'no' } as const

test.each<[string, Partial<ReturnedHost>, string]>([
  ['runs the old member', {}, 'approved'],
  ['has not started it yet', { service: 'stopped', data: closed }, 'approved'],
  ['missed two recoveries', { approvals: [{ run: 'r2', formerId: 'mid' }, ...back.approvals] }, 'approved'],
  ['was removed from a cluster that kept its ID', { approvals: sameId, data: dataOf('new') }, 'approved'],
  ['no recovery named', { approvals: [] }, 'not-approved'],
  ['was reinstalled', { service: 'stopped', data: undefined }, 'no-data'],
  ['has the data of another cluster', { data: dataOf('other') }, 'other-cluster'],
  ['has it, and the cluster kept its ID', { approvals: sameId, data: dataOf('other') }, 'other-cluster'],
  ['has data of the recovered cluster', { data: dataOf('new') }, 'other-cluster'],
  ['answers for another cluster', { answersAs: 'other' }, 'other-etcd'],
  ['runs etcd on another directory', { data: closed }, 'other-etcd'],
  ['finds the cluster without quorum', { current: undefined }, 'no-quorum'],
  ['finds it so, and it kept its ID', { approvals: sameId, current: undefined }, 'no-quorum'],
  ['is a member again', { current: { clusterId: 'old', memberIds: ['m1', 'm2'] } }, 'is-member'],
])('a host that %s', (_, differs, expected) => {
  const verdict = judgeReturned({ ...back, ...differs })
  expect(verdict.is === 'problem' ? verdict.code : verdict.is).toBe(expected)
})
