import { expect, test } from '@jest/globals'
import type { DataDirectory, LogEnd } from '../../access/host/data-directories.ts'
import type { Membership } from '../../access/client/answers.ts'
import { type StartFacts, isOnlyInstance } from './never-on-both.ts'

const identity = { memberId: 'aa', clusterId: 'cc' }
const data = (over: Partial<DataDirectory> = {}): DataDirectory => ({
  path: '/data',
  log: '/log',
  identity,
  open: 'no',
  empty: false,
  ...over,
})
const end = (segment: number, written: number): LogEnd => ({ segment: `${segment}.wal`, written })

const membership = (over: { id?: string; peerUrls?: string[]; clusterId?: string } = {}): Membership => ({
  clusterId: over.clusterId ?? 'cc',
  answeredBy: 'bb',
  members: [
    {
      id: over.id ?? 'aa',
      name: 'm1',
      peerUrls: over.peerUrls ?? ['http://new:2380'],
      clientUrls: [],
      isLearner: false,
    },
  ],
})

function facts(over: Partial<StartFacts> = {}): StartFacts {
  return {
    host: 'new',
    dataDir: '/data',
    peerUrl: 'http://new:2380',
    own: { inPlace: data(), aside: [] },
    others: [
      { host: 'old', directories: { aside: [data({ path: '/data.quorate-run-1' })] } },
      {
        host: 'other',
        directories: {
          inPlace: data({ identity: { memberId: 'bb', clusterId: 'cc' }, open: 'yes' }),
          aside: [],
        },
        answersAs: 'bb',
      },
    ],
    membership: membership(),
    ends: new Map([
      ['new:/data', end(1, 100)],
      ['old:/data.quorate-run-1', end(1, 100)],
    ]),
    ...over,
  }
}

test('it may start when the old data is set aside, no newer copy exists and the cluster expects it there', () => {
  expect(isOnlyInstance(facts())).toEqual({ is: 'yes' })
})

test('it may start again after it ran, because its log is the longest', () => {
  const ends = new Map([
    ['new:/data', end(2, 5)],
    ['old:/data.quorate-run-1', end(1, 100)],
  ])
  expect(isOnlyInstance(facts({ ends }))).toEqual({ is: 'yes' })
})

test('it may start if the membership is unknown, because the facts on the hosts decide', () => {
  const { membership: _, ...rest } = facts()
  expect(isOnlyInstance(rest)).toEqual({ is: 'yes' })
})

test('an unreachable host does not matter if another member answers there', () => {
  expect(
    isOnlyInstance(facts({ others: [{ host: 'other', answersAs: 'bb', whyUnknown: 'no ssh' }] })),
  ).toEqual({ is: 'yes' })
})

test('data of the same member id in another cluster is another member', () => {
  const foreign = data({ identity: { memberId: 'aa', clusterId: 'dd' } })
  expect(
    isOnlyInstance(facts({ others: [{ host: 'old', directories: { inPlace: foreign, aside: [] } }] })),
  ).toEqual({ is: 'yes' })
})

test.each<[string, Partial<StartFacts>, RegExp]>([
  ['no data', { own: { aside: [] } }, /data directory \/data does not exist/],
  [
    'the same data in place elsewhere',
    { others: [{ host: 'old', directories: { inPlace: data(), aside: [] } }] },
    /on old and could be started there/,
  ],
  [
    'the same data in use elsewhere',
    { others: [{ host: 'old', directories: { inPlace: data({ open: 'yes' }), aside: [] } }] },
    /on old and is in use there/,
  ],
  [
    'the same data, nobody knows whether in use',
    { others: [{ host: 'old', directories: { inPlace: data({ open: 'unknown' }), aside: [] } }] },
    /may be in use there/,
  ],
  [
    'the same member answering elsewhere',
    { others: [{ host: 'old', directories: { aside: [] }, answersAs: 'aa' }] },
    /member aa is already running on old/,
  ],
  [
    'a longer log set aside elsewhere',
    {
      ends: new Map([
        ['new:/data', end(1, 100)],
        ['old:/x', end(1, 101)],
      ]),
    },
    /stale: old:\/x has newer data/,
  ],
  [
    'a later segment set aside here',
    {
      ends: new Map([
        ['new:/data', end(1, 100)],
        ['new:/x', end(2, 1)],
      ]),
    },
    /stale: new:\/x/,
  ],
  [
    'another cluster',
    { membership: membership({ clusterId: 'dd' }) },
    /belongs to cluster cc, but the other members belong to cluster dd/,
  ],
  ['a removed member', { membership: membership({ id: 'bb' }) }, /member aa was removed/],
  [
    'a peer URL that is still the old one',
    { membership: membership({ peerUrls: ['http://old:2380'] }) },
    /expects m1 at http:\/\/old:2380, not at http:\/\/new:2380/,
  ],
])('it must not start with %s', (_what, over, message) => {
  expect(isOnlyInstance(facts(over))).toMatchObject({ is: 'no', why: expect.stringMatching(message) })
})

test('stale data has a code', () => {
  const ends = new Map([
    ['new:/data', end(1, 100)],
    ['old:/x', end(1, 101)],
  ])
  expect(isOnlyInstance(facts({ ends }))).toMatchObject({ is: 'no', code: 'stale-data' })
})

const unreadable: DataDirectory = {
  path: '/data',
  log: '/log',
  open: 'unknown',
  empty: false,
  unreadable: 'It cannot be read.',
}

test.each<[string, Partial<StartFacts>, RegExp]>([
  [
    'data without a log',
    { own: { inPlace: { path: '/data', log: '/log', open: 'no', empty: true }, aside: [] } },
    /no readable WAL/,
  ],
  [
    'a host that cannot be asked',
    { others: [{ host: 'old', whyUnknown: 'no route' }] },
    /old is unreachable \(no route\)/,
  ],
  [
    'a log whose end is not known, beside another copy',
    { ends: new Map([['old:/data.quorate-run-1', end(1, 100)]]) },
    /the end of the WAL in \/data could not be read/,
  ],
  ['own data that cannot be read', { own: { inPlace: unreadable, aside: [] } }, /cannot be read/],
  [
    'data elsewhere that cannot be read',
    { others: [{ host: 'old', directories: { inPlace: unreadable, aside: [] } }] },
    /old may have the same member's data/,
  ],
])('it is unknown whether it may start with %s', (_what, over, message) => {
  expect(isOnlyInstance(facts(over))).toEqual({ is: 'unknown', why: expect.stringMatching(message) })
})

test('the cluster may expect the member by another name of its host', () => {
  const peerUrls = ['https://new.example:2380']
  const known = facts({ membership: membership({ peerUrls }), ownUrls: peerUrls })
  expect(isOnlyInstance(known)).toEqual({ is: 'yes' })
})
