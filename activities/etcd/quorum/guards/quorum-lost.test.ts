import { expect, test } from '@jest/globals'
import type { EndpointStatus } from '../../access/client/answers.ts'
import { EtcdError } from '../../access/client/errors.ts'
import type { MemberResponses } from '../../access/client/sweep.ts'
import type { SilenceFinding } from '../status/silent-member.ts'
import { judgeQuorum, mayHaveStaleLeader, quorumEvidence, whyRejected } from './quorum-lost.ts'

const silent = (member: string): MemberResponses => ({
  member,
  host: `on-${member}`,
  url: '',
  linearizable: false,
  reads: false,
})

/** Builds a member that responds and reports `leader` as the leader. */
const answering = (member: string, leader: string): MemberResponses => ({
  ...silent(member),
  status: status(member, leader),
})

function status(memberId: string, leader: string): EndpointStatus {
  return {
    clusterId: 'c',
    memberId,
    revision: 1,
    raftTerm: 2,
    version: '3.6.16',
    storageVersion: '3.6.0',
    dbSizeBytes: 1,
    dbInUseBytes: 1,
    dbQuotaBytes: 0,
    leader,
    raftIndex: 1,
    appliedIndex: 1,
    errors: [],
    alarms: [],
    isLearner: false,
    downgradeTo: undefined,
  }
}

test.each<[string, readonly MemberResponses[], string | undefined]>([
  ['nobody answers', [silent('m1'), silent('m2')], undefined],
  ['one answers and knows no leader', [answering('m1', '0'), silent('m2')], undefined],
  ['one leads', [answering('m1', 'm1'), silent('m2')], 'm1 on on-m1 is the leader.'],
  ['one is led', [answering('m1', 'm3'), silent('m2')], 'm1 on on-m1 follows leader m3.'],
  [
    'one reads through the quorum, whatever it says of a leader',
    [{ ...answering('m1', '0'), reads: true }],
    'm1 on on-m1 is serving quorum reads.',
  ],
])('%s', (_situation, seats, refusal) => expect(quorumEvidence(seats)).toBe(refusal))

test.each<[string, string, number | undefined, boolean]>([
  ['refuses the connection', 'connect ECONNREFUSED', 14, false],
  ['says nothing in time', 'Deadline exceeded', 4, false],
  ['shows a certificate that has run out', 'certificate has expired', 14, true],
  ['shows one of an unknown authority', 'unable to verify the first certificate', 14, true],
  ['asks who we are', 'etcdserver: user name is empty', 3, true],
])('one that %s', (_what, words, grpcCode, runs) => {
  const failure = new EtcdError({
    call: 'Status',
    host: 'h1',
    url: 'https://h1:2379',
    words,
    ...(grpcCode !== undefined && { grpcCode }),
  })
  expect([failure.code, whyRejected({ ...silent('m1'), failure }) !== undefined]).toEqual([
    failure.code,
    runs,
  ])
})

/** Members that are not listed in a row respond but have no leader. */
test.each<[silent: readonly SilenceFinding['state'][], voters: number, lost: string, recoverable: boolean]>([
  [[], 3, 'yes', true],
  [['down', 'down'], 3, 'yes', true],
  [['stalled', 'stalled'], 3, 'yes', true],
  [['down', 'down', 'unseen'], 3, 'yes', true],
  [['down', 'unread'], 3, 'yes', true],
  [['unseen', 'unseen'], 3, 'unknown', true],
  [['unread', 'unseen', 'unseen'], 3, 'unknown', true],
  [['unread', 'unread'], 3, 'unknown', false],
  [['unread', 'unread'], 5, 'yes', true],
  [['unread'], 1, 'unknown', false],
  [['alive', 'down', 'down'], 3, 'unknown', false],
  [['alive', 'alive', 'alive'], 3, 'unknown', false],
])('silent members that are %j, of %i: lost is %s', (states, voters, lost, recoverable) => {
  const findings = states.map((state, at) => ({ state, host: `h${at + 1}`, why: `${state}.` }))
  expect(judgeQuorum(voters, findings)).toMatchObject({ lost, recoverable })
})

test('a voter on an unlisted host counts as unknown', () => {
  const h2 = { host: 'h2', why: 'h2 is silent.' }
  expect(judgeQuorum(3, [{ ...h2, state: 'down' }], ['m3']).lost).toBe('yes')
  expect(judgeQuorum(3, [{ ...h2, state: 'unseen' }], ['m3'])).toMatchObject({
    lost: 'unknown',
    recoverable: false,
    why: 'm3 is a voting member on a host that is not in the inventory. Add the host to the inventory.',
  })
})

test.each<[situation: string, seats: readonly MemberResponses[], stale: boolean]>([
  ['a member names a leader, and none reads', [answering('a', 'a'), silent('b')], true],
  [
    'a member reads through the quorum',
    [answering('a', 'a'), { ...answering('b', 'a'), reads: true }],
    false,
  ],
  ['no member names a leader', [answering('a', '0'), silent('b')], false],
])('whether the guard asks again if %s', (_situation, seats, stale) => {
  expect(mayHaveStaleLeader(seats)).toBe(stale)
})
