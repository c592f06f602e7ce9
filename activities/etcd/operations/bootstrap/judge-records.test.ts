import { expect, test } from '@jest/globals'
import type { SrvRecord } from '../../../host/inspect/srv-records.ts'
import { judgeRecords, type RecordsSeen } from './judge-records.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

const member = (name: string, address: string) => {
  const layout: EtcdLayout = {
    scheme: 'https',
    address,
    clientPort: 2379,
    peerPort: 2380,
    dataDir: '/d',
    binDir: '/b',
    service: { manager: 'systemd', unit: 'etcd.service' },
    config: { format: 'environment', path: '/e' },
  }
  return { name, layout }
}
const members = [member('h1', 'A.ex'), member('h2', 'b.ex')]
const record = (target: string, port = 2380): SrvRecord => ({ target, port })

const seen = (records: readonly SrvRecord[], over: Partial<RecordsSeen> = {}): RecordsSeen => ({
  on: 'h1',
  wanted: '_ssl.ex',
  other: '_plain.ex',
  stray: { kind: 'none' },
  answer: { kind: 'records', records },
  addresses: new Map(records.map(({ target }) => [target, ['10.0.0.1']])),
  ...over,
})

test('records that name exactly the members are right in any order and case', () => {
  expect(judgeRecords(members, seen([record('b.ex'), record('a.ex')]))).toEqual([])
})

test.each<[string, RecordsSeen, readonly RegExp[]]>([
  [
    'one is missing',
    seen([record('a.ex')]),
    [/does not list b\.ex:2380 \(h2\)\. When queried from h1, it returns a\.ex:2380/],
  ],
  [
    'one is too many',
    seen([record('a.ex'), record('b.ex'), record('c.ex')]),
    [/lists c\.ex:2380.*not a member/],
  ],
  [
    'a port is another',
    seen([record('a.ex'), record('b.ex', 2381)]),
    [/not list b\.ex:2380/, /lists b\.ex:2381/],
  ],
  [
    'none are there',
    seen([], { answer: { kind: 'none' } }),
    [/_ssl\.ex has no SRV records \(queried from h1\)/],
  ],
  [
    'nobody answers',
    seen([], { answer: { kind: 'failed', why: 'no name server answers' } }),
    [/h1 could not look up _ssl\.ex: no name server answers/],
  ],
  [
    'a name has no address',
    seen([record('a.ex'), record('b.ex')], { addresses: new Map([['a.ex', ['10.0.0.1']]]) }),
    [/h1 cannot resolve b\.ex/],
  ],
  [
    'etcd would add others',
    seen([record('a.ex'), record('b.ex')], { stray: { kind: 'records', records: [record('a.ex')] } }),
    [/_plain\.ex also has SRV records/],
  ],
  [
    'it is unknown whether etcd would add others',
    seen([record('a.ex'), record('b.ex')], { stray: { kind: 'failed', why: 'no answer' } }),
    [/h1 could not look up _plain\.ex: no answer\. If it has records, etcd would add them/],
  ],
])('they are wrong if %s', (_what, told, expected) => {
  expect(judgeRecords(members, told)).toEqual(expected.map((text) => expect.stringMatching(text)))
})
