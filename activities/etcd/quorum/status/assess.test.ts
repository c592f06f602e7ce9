import { expect, test } from '@jest/globals'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { EtcdMember } from '../../access/client/answers.ts'
import { EtcdError } from '../../access/client/errors.ts'
import type { MemberResponses } from '../../access/client/sweep.ts'
import { whyOutOfReach } from '../guards/guard.ts'
import { assess } from './assess.ts'
import { noAfterSteps } from '../../../../dsl/etcd/layout.ts'

const numbers = [1, 2, 3]

const cluster: Cluster = {
  name: 'demo',
  members: Object.fromEntries(numbers.map((n) => [`m${n}`, `h${n}`])),
  spares: [],
  after: noAfterSteps,
  etcd: Object.fromEntries(
    numbers.map((n) => [
      `h${n}`,
      {
        scheme: 'http',
        address: `10.0.0.${n}`,
        clientPort: 2379,
        peerPort: 2380,
        dataDir: '/d',
        binDir: '/b',
        service: { manager: 'systemd', unit: 'etcd.service' },
        config: { format: 'yaml', path: '/c' },
      },
    ]),
  ),
}

const entry = (n: number): EtcdMember => ({
  id: `a${n}`,
  name: `m${n}`,
  peerUrls: [`http://10.0.0.${n}:2380`],
  clientUrls: [`http://10.0.0.${n}:2379`],
  isLearner: false,
})

const failures = {
  refused: { words: 'connect ECONNREFUSED', grpcCode: 14, silence: 'refused' },
  rejectedOnTheWay: { words: 'connect ECONNREFUSED', grpcCode: 14, silence: 'unknown' },
  frozen: { words: 'Deadline exceeded', grpcCode: 4, silence: 'frozen' },
  dropped: { words: 'Deadline exceeded', grpcCode: 4 },
  login: { words: 'etcdserver: user name is empty', grpcCode: 3 },
} as const

type State = 'serves' | 'leaderless' | 'alone' | keyof typeof failures

function seat(n: number, state: State, all: readonly EtcdMember[]): MemberResponses {
  const known = { member: `m${n}`, host: `h${n}`, url: '', linearizable: false, reads: false }
  if (state !== 'serves' && state !== 'leaderless' && state !== 'alone')
    return { ...known, failure: new EtcdError({ ...known, call: 'Status', ...failures[state] }) }
  const [clusterId, memberId] = state === 'alone' ? [`own${n}`, `b${n}`] : ['c', `a${n}`]
  const members = state === 'alone' ? [{ ...entry(n), id: memberId }] : [...all]
  const index = state === 'alone' ? 9000 : 9
  return {
    ...known,
    linearizable: state !== 'leaderless',
    reads: state !== 'leaderless',
    membership: { clusterId, answeredBy: memberId, members },
    status: {
      clusterId,
      memberId,
      leader: { serves: 'a3', leaderless: '0', alone: memberId }[state],
      revision: index,
      raftIndex: index,
      appliedIndex: index,
      raftTerm: 2,
      version: '3.6.16',
      storageVersion: '3.6.0',
      downgradeTo: undefined,
      dbSizeBytes: 1,
      dbInUseBytes: 1,
      dbQuotaBytes: 0,
      errors: [],
      alarms: [],
      isLearner: false,
    },
  }
}

const look = (states: readonly State[], all = numbers.map(entry)) =>
  assess({ cluster, at: {}, maxLag: 100, seats: states.map((state, at) => seat(at + 1, state, all)) })

test.each<[states: readonly State[], serves: string, quorumLives: string, margin: number]>([
  [['serves', 'serves', 'serves'], 'yes yes yes', 'yes', 1],
  [['dropped', 'serves', 'serves'], 'unknown yes yes', 'yes', 0],
  [['leaderless', 'serves', 'serves'], 'no yes yes', 'yes', 0],
  [['alone', 'serves', 'serves'], 'no yes yes', 'yes', 0],
  [['dropped', 'dropped', 'serves'], 'unknown unknown yes', 'yes', -1],
  [['alone', 'dropped', 'refused'], 'yes unknown no', 'yes', 0],
  [['refused', 'refused', 'leaderless'], 'no no no', 'no', -2],
  [['refused', 'dropped', 'leaderless'], 'no unknown no', 'no', -2],
  [['dropped', 'dropped', 'leaderless'], 'unknown unknown no', 'unknown', -2],
  [['dropped', 'dropped', 'dropped'], 'unknown unknown unknown', 'unknown', -2],
  [['rejectedOnTheWay', 'frozen', 'refused'], 'unknown unknown no', 'unknown', -2],
  [['login', 'login', 'login'], 'unknown unknown unknown', 'unknown', -2],
])('members that are %j', (states, serves, quorumLives, margin) => {
  const seen = look(states)
  expect(seen.members.map((member) => member.serves).join(' ')).toBe(serves)
  expect(seen).toMatchObject({ quorumLives, margin })
})

test('a missing login is the reason why the quorum is unknown', () => {
  expect(look(['login', 'login', 'login']).quorumWhy).toMatch(/^m1 rejected the request: .*`auth`/)
})

test('the numbers of a stray count for nothing', () => {
  const seen = look(['alone', 'serves', 'serves'])
  expect(seen).toMatchObject({
    strays: ['m1'],
    clusterId: 'c',
    leader: 'm3',
    voters: 3,
    revision: 9,
    maxLag: 0,
  })
  expect(seen.byName['m1']).toMatchObject({ id: 'a1', reason: 'member-stray' })
})

test('of two clusters without a majority, neither is believed', () => {
  expect(look(['alone', 'alone', 'refused'])).toMatchObject({
    strays: [],
    clusterId: '',
    quorumLives: 'unknown',
  })
})

test.each<[urls: Partial<EtcdMember>, code: string | undefined]>([
  [{ peerUrls: ['http://192.168.0.1:2380', 'http://10.0.0.1:2380'] }, undefined],
  [{ peerUrls: ['https://10.0.0.1:2380'], clientUrls: ['https://10.0.0.1:2379'] }, undefined],
  [{ peerUrls: ['http://one.example:2380'], clientUrls: ['http://localhost:2379'] }, undefined],
  [{ peerUrls: ['http://10.0.0.9:2380'] }, 'peer-url-differs'],
  [{ peerUrls: ['http://localhost:2380'] }, 'peer-url-differs'],
  [{ peerUrls: ['http://one.example:2390'] }, 'peer-url-differs'],
  [{ peerUrls: ['http://h2:2380'] }, 'peer-url-differs'],
  [{ peerUrls: ['http://10.0.0.1:2380', 'http://10.0.0.2:2380'] }, 'peer-url-differs'],
  [{ clientUrls: ['http://10.0.0.2:2379'] }, 'client-url-differs'],
])('a member with %j', (urls, code) => {
  const { findings } = look(['serves', 'serves', 'serves'], [{ ...entry(1), ...urls }, entry(2), entry(3)])
  expect(findings).toMatchObject(code ? [{ code, member: 'm1', host: 'h1' }] : [])
})

test("a single member may have etcd's default peer URL, until another one is to join", () => {
  const single = { ...cluster, members: { m3: 'h3' } }
  const seats = [seat(3, 'serves', [{ ...entry(3), peerUrls: ['http://localhost:2380'] }])]
  const seen = assess({ cluster: single, at: {}, maxLag: 100, seats })
  expect(seen.problems).toEqual([])
  expect(whyOutOfReach(single, seen)).toMatch(/etcd-expand/)
  expect(whyOutOfReach(cluster, look(['serves', 'serves', 'serves']))).toBeUndefined()
})

test('an alarm without a member ID belongs to the member whose keys differ', () => {
  const alarms = [{ memberId: '0', kind: 'CORRUPT' } as const]
  const seats = numbers
    .map((n) => seat(n, 'serves', numbers.map(entry)))
    .map((one) => ({ ...one, ...(one.status && { status: { ...one.status, alarms } }) }))
  const answers = { cluster, at: {}, maxLag: 100, seats }
  expect(assess(answers)).toMatchObject({ margin: 1, findings: [{ code: 'alarm-without-member' }] })
  const held = {
    outcome: 'different',
    revision: 9,
    byMember: { m1: 'x', m2: 'x', m3: 'y' },
    why: '',
  } as const
  expect(assess({ ...answers, held })).toMatchObject({
    margin: 0,
    raised: [{ kind: 'CORRUPT', member: 'm3' }],
    findings: [{ code: 'member-alarm' }, { code: 'member-data-differs', member: 'm3' }],
  })
})
