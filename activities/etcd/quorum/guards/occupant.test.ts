import { expect, test } from '@jest/globals'
import type { Cluster, Inventory } from '../../../../dsl/inventory/inventory.ts'
import { mockInspection } from '../status/supposed-inspection.ts'
import {
  formerIdsOn,
  isLeftOut,
  isOwnSilentStray,
  isOwnStray,
  occupantName,
  type Occupant,
  whyForeign,
  whyShared,
  withOwnerChecked,
} from './occupant.ts'
import { noAfterSteps } from '../../../../dsl/etcd/layout.ts'

const ours = { clusterId: 'c', memberId: '1' }
const theirs = { clusterId: 'd', memberId: '9' }

test.each<[string, string, Omit<Occupant, 'stopped'>, RegExp | undefined]>([
  ['nobody answers, no data', 'c', {}, undefined],
  ['one of ours answers', 'c', { answers: ours }, undefined],
  ['one of ours answers over data of another', 'c', { answers: ours, data: theirs }, undefined],
  ['data of ours', 'c', { data: ours }, undefined],
  [
    'one of theirs answers',
    'c',
    { answers: theirs },
    /^the etcd on that host is a member of cluster d, but demo is cluster c/,
  ],
  [
    'one of theirs answers over data of ours',
    'c',
    { answers: theirs, data: ours },
    /^the etcd on that host is/,
  ],
  ['data of theirs', 'c', { data: theirs }, /^the data on that host belongs to a member of cluster d/],
  [
    'nobody says which cluster it is, and one answers',
    '',
    { answers: ours },
    /no member of demo reports its cluster ID/,
  ],
  ['nobody says which cluster it is, and data lies there', '', { data: ours }, undefined],
])('%s', (_what, clusterId, occupant, refusal) => {
  const why = whyForeign({ clusterId }, 'demo', { stopped: false, ...occupant })
  expect(why ?? 'let').toMatch(refusal ?? /^let$/)
})

test('old data counts as own only on a host that a restore left out', () => {
  const restored = { ...cluster('demo', {}, {}), leftOut: ['h1'], formerIds: ['d'] }
  const why = (host: string, found: Omit<Occupant, 'stopped'>) =>
    whyForeign({ clusterId: 'c' }, 'demo', { stopped: false, ...found }, formerIdsOn(restored, host))
  expect(why('h1', { answers: theirs })).toBeUndefined()
  expect(why('h1', { data: theirs })).toBeUndefined()
  expect(why('h2', { data: theirs })).toMatch(/cluster d/)
  expect(why('h1', { answers: { ...theirs, clusterId: 'e' } })).toMatch(/cluster e/)
})

const member = (name: string, id: string, host: string, peerHost = host) => ({ name, id, host, peerHost })
const members = [member('m1', '1', 'h1'), member('m2', '2', 'h3', 'h2'), member('m3', '3', 'h2', 'h3')]

test.each<[string, string, Omit<Occupant, 'stopped'>, string | undefined]>([
  ['by its place in the membership, whatever the inventory says', 'h2', {}, 'm2'],
  ['by who answers there', 'h2', { answers: { ...ours, memberId: '3' }, data: ours }, 'm3'],
  ['by whose data lies there', 'h4', { data: { ...ours, memberId: '1' } }, 'm1'],
  ['by its place where the data is of nobody', 'h1', { data: { ...ours, memberId: '7' } }, 'm1'],
  ['a host of nobody', 'h4', {}, undefined],
])('the member on a host is found %s', (_what, host, occupant, expected) => {
  // Contains only the fields that are used.
  const seen = { members } as unknown as Parameters<typeof occupantName>[0]
  expect(occupantName(seen, host, { stopped: false, ...occupant })).toBe(expected)
})

const host = (name: string, address: string) => ({
  name,
  address,
  workDir: '/w',
  ssh: { port: 22, user: 'u', identity: '/i', knownHosts: '/k', sudo: false },
})
const layout = (unit: string, dataDir: string) => ({
  scheme: 'http' as const,
  address: '',
  clientPort: 2379,
  peerPort: 2380,
  dataDir,
  binDir: '/b',
  service: { manager: 'systemd' as const, unit },
  config: { format: 'yaml' as const, path: '/c' },
})
const cluster = (
  name: string,
  etcd: Cluster['etcd'],
  members: Cluster['members'],
  spares: readonly string[] = [],
): Cluster => ({ name, etcd, members, spares, after: noAfterSteps })

test.each<[string, Cluster, RegExp | undefined]>([
  ['another service and directory', cluster('b', { h1: layout('b', '/b') }, { b1: 'h1' }), undefined],
  ['the same service', cluster('b', { h1: layout('a', '/b') }, { b1: 'h1' }), /b1 of b has the same service/],
  [
    'the same service, which it stops without SIGHUP',
    cluster(
      'b',
      { h1: { ...layout('a', '/b'), service: { manager: 'systemd', unit: 'a', sighup: false } } },
      { b1: 'h1' },
    ),
    /b1 of b has the same service/,
  ],
  ['the same directory', cluster('b', { h1: layout('b', '/a') }, { b1: 'h1' }), /b1 of b/],
  [
    'the same under another name of the host',
    cluster('b', { h9: layout('a', '/a') }, { b1: 'h9' }),
    /b1 of b/,
  ],
  ['the same, but only as a spare', cluster('b', { h1: layout('a', '/a') }, {}, ['h1']), undefined],
  ['the same on another machine', cluster('b', { h2: layout('a', '/a') }, { b1: 'h2' }), undefined],
])('beside a cluster with %s', (_what, other, refusal) => {
  const a = cluster('a', { h1: layout('a', '/a') }, { a1: 'h1' })
  const inventory: Inventory = {
    file: 'i',
    hosts: { h1: host('h1', '10.0.0.1'), h2: host('h2', '10.0.0.2'), h9: host('h9', '10.0.0.1') },
    clusters: { a, b: other },
  }
  expect(whyShared(inventory, a, 'h1') ?? 'let').toMatch(refusal ?? /^let$/)
})

const peer = (id: string, address: string) => ({ id, peerUrls: [`http://${address}:2380`] })

test.each<[string, Occupant['members'], 'yes' | 'unknown', boolean]>([
  ['alone', [peer('9', 'localhost')], 'yes', true],
  ['with another host of this cluster', [peer('9', '10.0.0.1'), peer('8', '10.0.0.2')], 'yes', true],
  [
    'with a host that this cluster does not have',
    [peer('9', '10.0.0.1'), peer('8', '10.0.0.7')],
    'yes',
    false,
  ],
  ['with unknown others', undefined, 'yes', false],
  ['alone, beside a quorum that is unknown', [peer('9', 'localhost')], 'unknown', false],
])('a stray that runs %s may be stopped: %#', (_what, list, quorumLives, own) => {
  const at = (address: string) => ({ ...layout('a', '/a'), address })
  const demo = cluster('demo', { 'host-1': at('10.0.0.1'), 'host-2': at('10.0.0.2') }, {})
  const seen = mockInspection({ members: [{ stray: true }, {}, {}], quorumLives })
  const occupant = { stopped: false, answers: theirs, ...(list && { members: list }) }
  expect(isOwnStray(demo, seen, 'host-1', occupant)).toBe(own)
})

test('a host is left out only while no member is on it', () => {
  const demo = { ...cluster('demo', {}, {}), leftOut: ['host-1', 'host-4'] }
  const seen = mockInspection({})
  expect(['host-1', 'host-4', 'host-5'].map((name) => isLeftOut(demo, seen, name))).toEqual([
    false,
    true,
    false,
  ])
})

test.each([
  [{ isIdle: true }, 'm1'],
  [{}, 'm2'],
] as const)('a copy of the data of a healthy member with %j makes its host that of %s', (state, expected) => {
  const seen = { members: members.map((one) => ({ ...one, healthy: one.id !== '1' })) }
  const occupant = { stopped: false, data: { ...ours, memberId: '2' }, ...state }
  expect(occupantName(seen as unknown as Parameters<typeof occupantName>[0], 'h1', occupant)).toBe(expected)
})

test.each([
  ['another machine', 'boot-2', 'm1'],
  ['the same machine under another name', 'boot-1', 'm2'],
  ['a machine that cannot be identified', '', 'm2'],
])('a running copy of a member that is healthy on %s', async (_what, bootId, expected) => {
  const remote = (name: string) => {
    const stdout = name === 'h1' ? 'boot-1' : bootId
    return { name, exec: async () => ({ code: stdout ? 0 : 1, stdout, stderr: '' }) }
  }
  const target = { remote: remote('h1'), context: { host: remote } } as never
  const seen = { members: members.map((one) => ({ ...one, healthy: one.id !== '1' })) } as never
  const occupant = await withOwnerChecked(target, seen, { stopped: false, data: { ...ours, memberId: '2' } })
  expect(occupantName(seen, 'h1', occupant)).toBe(expected)
})

test.each<[string, readonly string[] | undefined, 'yes' | 'unknown', boolean]>([
  ["only this cluster's hosts", ['10.0.0.1', '10.0.0.2'], 'yes', true],
  ['another host', ['10.0.0.1', '10.0.0.7'], 'yes', false],
  ['nothing', undefined, 'yes', false],
  ['no members', [], 'yes', false],
  ["only this cluster's hosts, beside a quorum that is unknown", ['10.0.0.1'], 'unknown', false],
])(
  'a silent etcd of another cluster whose peer port lists %s',
  async (_what, addresses, quorumLives, own) => {
    const at = (address: string) => ({ ...layout('a', '/a'), address })
    const demo = cluster('demo', { 'host-1': at('10.0.0.1'), 'host-2': at('10.0.0.2') }, {})
    const list = JSON.stringify(addresses?.map((address) => ({ peerURLs: [`http://${address}:2380`] })) ?? '')
    const exec = async ({ argv }: { argv: string[] }) => ({
      code: 0,
      stdout: argv[0] === 'curl' ? list : '',
      stderr: '',
    })
    const target = { name: 'host-1', remote: { name: 'host-1', exec }, layout: at('10.0.0.1'), cluster: demo }
    const seen = mockInspection({ members: [{ healthy: false }, {}, {}], quorumLives })
    expect(await isOwnSilentStray(target as never, seen, { stopped: false, data: theirs })).toBe(own)
  },
)
