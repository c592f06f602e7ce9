import { describe, expect, test } from '@jest/globals'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { quorumOf } from '../../quorum/status/assess.ts'
import type { Inspection, MemberView } from '../../quorum/status/inspection.ts'
import { type MembershipRequest, planMembers } from './plan-members.ts'
import { type EtcdLayout, noAfterSteps } from '../../../../dsl/etcd/layout.ts'

/**
 * Builds one member per letter: `v` is a voting member, `L` the leader, `d` a voting member that is down, `u` one
 * whose state is unknown, `a` one that serves with an alarm, and `l` a learner. The hosts are h1, h2, … and the spares
 * are s1, s2, ….
 */
function seen(kinds: string): Inspection {
  const members = kinds.split('').map((kind, index) => view(index + 1, kind))
  const voters = members.filter(({ isLearner }) => !isLearner).length
  const alive = members.filter(({ healthy, isLearner }) => healthy && !isLearner).length
  return {
    clusterId: 'c',
    quorumLives:
      alive >= quorumOf(voters) || kinds.includes('a') ? 'yes' : kinds.includes('u') ? 'unknown' : 'no',
    quorumWhy: '',
    strays: [],
    voters,
    quorum: quorumOf(voters),
    margin: alive - quorumOf(voters),
    leader: 'etcd-1',
    healthy: true,
    agree: true,
    comparable: true,
    hash: '',
    hashedRevision: 1,
    differing: [],
    revision: 1,
    version: '3.6.16',
    newestVersion: '3.6.16',
    clusterVersion: '3.6.0',
    storageVersion: '3.6.0',
    downgradeTo: '',
    skew: 0,
    maxLag: 0,
    raftTerm: 2,
    dbSizeBytes: 1,
    dbSizeInUseBytes: 1,
    learners: 0,
    split: false,
    alarms: [],
    raised: [],
    findings: [],
    problems: [],
    members,
    byName: Object.fromEntries(members.map((member) => [member.name, member])),
  }
}

function view(number: number, kind: string): MemberView {
  const [name, host] = [`etcd-${number}`, `h${number}`]
  const healthy = kind === 'v' || kind === 'L'
  return {
    name,
    id: String(number),
    host,
    peerHost: host,
    reachable: healthy,
    serves: healthy || kind === 'a' ? 'yes' : kind === 'u' ? 'unknown' : 'no',
    stray: false,
    healthy,
    why: healthy ? '' : `${name} is ${kind}`,
    reason: healthy ? '' : 'member-unreachable',
    started: true,
    isLeader: kind === 'L',
    isLearner: kind === 'l',
    version: '3.6.16',
    clusterVersion: '',
    storageVersion: '',
    downgradeTo: '',
    peerUrls: [],
    clientUrls: [],
    raftIndex: 9,
    appliedIndex: 9,
    lag: 0,
    raftTerm: 2,
    revision: 1,
    dbSizeBytes: 1,
    dbSizeInUseBytes: 1,
    quotaBytes: 0,
    hash: '',
  }
}

function cluster(kinds: string): Cluster {
  const hosts = kinds.split('').map((_, index) => `h${index + 1}`)
  const spares = ['s1', 's2', 's3', 's4', 's5']
  const layout: Omit<EtcdLayout, 'address'> = {
    scheme: 'http',
    clientPort: 2379,
    peerPort: 2380,
    dataDir: '/data',
    binDir: '/bin',
    service: { manager: 'systemd', unit: 'etcd.service' },
    config: { format: 'environment', path: '/etc/etcd.env' },
  }
  return {
    name: 'demo',
    members: Object.fromEntries(hosts.map((host, index) => [`etcd-${index + 1}`, host])),
    spares,
    etcd: Object.fromEntries([...hosts, ...spares].map((host) => [host, { ...layout, address: host }])),
    after: noAfterSteps,
  }
}

const plan = (kinds: string, asked: Partial<MembershipRequest> & Pick<MembershipRequest, 'change'>) =>
  planMembers(cluster(kinds), seen(kinds), {
    members: [],
    hosts: [],
    names: [],
    size: 0,
    even: false,
    ...asked,
  })

describe('expand', () => {
  test('a dead member is no problem if etcd can still add one', () => {
    const asked = { change: 'expand' as const, hosts: ['s1'], even: true }
    expect(plan('Lvvd', asked).problems).toEqual([])
    expect(plan('Lvvdd', asked).problems).toMatchObject([/./, /./, /only 3 of 5/i])
  })

  test('one to three: the new names continue the series, and the margin is reported', () => {
    const { problems, steps, voters, margin, lowest } = plan('L', { change: 'expand', hosts: ['s1', 's2'] })
    expect(problems).toEqual([])
    expect(steps.map(({ text }) => text)).toEqual([
      'add etcd-2 on s1: 1 to 2 of 2 voting members alive, quorum 2, no failures tolerated.',
      'add etcd-3 on s2: 2 to 3 of 3 voting members alive, quorum 2, one failure tolerated.',
    ])
    expect({ voters, margin, lowest }).toEqual({ voters: 3, margin: 1, lowest: 0 })
  })

  test.each<[string, ReturnType<typeof plan>, RegExp]>([
    [
      'an even size',
      plan('Lvv', { change: 'expand', hosts: ['s1'] }),
      /4 voting members tolerate no more failures than 3/,
    ],
    ['nothing', plan('Lvv', { change: 'expand' }), /nothing to do/],
    ['a host that is not there', plan('Lvv', { change: 'expand', hosts: ['s1', 'x'] }), /demo has no host x/],
    ['a host twice', plan('Lvv', { change: 'expand', hosts: ['s1', 's1'] }), /s1 is listed more than once/],
    [
      'a host with a member',
      plan('Lvv', { change: 'expand', hosts: ['s1', 'h2'] }),
      /h2 already runs etcd-2/,
    ],
    [
      'a name that is taken',
      plan('Lvv', { change: 'expand', hosts: ['s1', 's2'], names: ['etcd-2', 'x'] }),
      /member named etcd-2 already exists/,
    ],
    [
      'a name twice',
      plan('Lvv', { change: 'expand', hosts: ['s1', 's2'], names: ['x', 'x'] }),
      /Two new members would have the name x/,
    ],
    [
      'a dead member',
      plan('Lvd', { change: 'expand', hosts: ['s1', 's2'] }),
      /etcd-3 is d\. Only 2 of 3 voting members are healthy/,
    ],
    ['a lost quorum', plan('Ldd', { change: 'expand', hosts: ['s1', 's2'] }), /disaster recovery/],
    [
      'a quorum of unhealthy members',
      plan('Laa', { change: 'replace', members: ['etcd-2'], hosts: ['h2'] }),
      /^The cluster has quorum, but too few .* etcd-2 is a\. Fix that first\. etcd-3 is a\. Fix that first\.$/,
    ],
    [
      'an unknown quorum',
      plan('uuu', { change: 'expand', hosts: ['s1', 's2'] }),
      /^Could not determine whether the cluster has quorum: $/,
    ],
    [
      'more than seven',
      plan('Lvvvvvv', { change: 'expand', hosts: ['s1', 's2'] }),
      /no more than seven voting members.*With 9/,
    ],
  ])('%s is refused', (_what, { problems }, message) => {
    expect(problems.join(' ')).toMatch(message)
  })

  test('an even size is allowed on request', () => {
    expect(plan('Lvv', { change: 'expand', hosts: ['s1'], even: true }).problems).toEqual([])
  })
})

describe('shrink', () => {
  test.each<[string, string, Partial<MembershipRequest>, readonly string[]]>([
    ['five to three: followers from the last name on', 'Lvvvv', { size: 3 }, ['etcd-4', 'etcd-5']],
    ['five to three: the dead one first', 'Ldvvv', { size: 3 }, ['etcd-2', 'etcd-5']],
    ['three to one: the leader stays', 'vvL', { size: 1 }, ['etcd-1', 'etcd-2']],
    ['by name: the leader last', 'Lvvvv', { members: ['etcd-1', 'etcd-3'] }, ['etcd-3', 'etcd-1']],
    ['learners go with the rest', 'Lvvvvl', { size: 3 }, ['etcd-6', 'etcd-4', 'etcd-5']],
    ['one by name, which leaves two', 'Lvv', { members: ['etcd-3'] }, ['etcd-3']],
  ])('%s', (_what, kinds, asked, order) => {
    const { problems, steps } = plan(kinds, { change: 'shrink', ...asked })
    expect(problems).toEqual([])
    expect(steps.map(({ member }) => member)).toEqual(order)
  })

  test.each<[string, ReturnType<typeof plan>, RegExp]>([
    [
      'two by size',
      plan('Lvv', { change: 'shrink', size: 2 }),
      /2 voting members tolerate no more failures than 1/,
    ],
    [
      'nobody left',
      plan('Lvv', { change: 'shrink', members: ['etcd-1', 'etcd-2', 'etcd-3'] }),
      /No voting members would be left/,
    ],
    ['the size there is', plan('Lvv', { change: 'shrink', size: 3 }), /nothing to do/],
    [
      'a member that is not there',
      plan('Lvv', { change: 'shrink', members: ['etcd-9'] }),
      /no member etcd-9/,
    ],
    [
      'beside a dead one that stays',
      plan('Lvvvd', { change: 'shrink', members: ['etcd-3', 'etcd-4'] }),
      /etcd-5 is d/,
    ],
  ])('%s is refused', (_what, { problems }, message) => {
    expect(problems.join(' ')).toMatch(message)
  })
})

describe('replace', () => {
  test('the dead first, the leader last; a member that is removed first passes its name on', () => {
    const { problems, steps, lowest, margin } = plan('Lvdvv', {
      change: 'replace',
      members: ['etcd-1', 'etcd-2', 'etcd-3', 'etcd-4'],
      hosts: ['s1', 's2', 's3', 'h4'],
    })
    expect(problems).toEqual([])
    expect(steps.map(({ text }) => text)).toEqual([
      'replace etcd-3 (down) on h3 with etcd-3 on s3: 4 to 5 of 5 voting members alive, quorum 3, 2 failures tolerated.',
      'replace etcd-2 on h2 with etcd-6 on s2: 5 of 5 voting members alive, quorum 3, 2 failures tolerated.',
      'replace etcd-4 on h4 with etcd-4 on h4: 5 of 5 voting members alive, quorum 3, 2 failures tolerated.',
      'replace etcd-1 (the leader) on h1 with etcd-7 on s1: 5 of 5 voting members alive, quorum 3, 2 failures tolerated.',
    ])
    expect({ lowest, margin }).toEqual({ lowest: 1, margin: 2 })
  })

  test.each<[string, ReturnType<typeof plan>, RegExp]>([
    [
      'dead ones that are a quorum',
      plan('Ldd', { change: 'replace', members: ['etcd-2', 'etcd-3'], hosts: ['s1', 's2'] }),
      /disaster recovery/,
    ],
    [
      'a dead one that is not among them',
      plan('Lvvdd', { change: 'replace', members: ['etcd-4'], hosts: ['s1'] }),
      /etcd-5 is d\. Fix that first/,
    ],
    [
      'too few hosts',
      plan('Lvv', { change: 'replace', members: ['etcd-2', 'etcd-3'], hosts: ['s1'] }),
      /members \(2\) does not match the number of hosts \(1\)/,
    ],
    [
      'the host of another',
      plan('Lvv', { change: 'replace', members: ['etcd-2'], hosts: ['h3'] }),
      /h3 already runs etcd-3/,
    ],
    [
      'a member twice',
      plan('Lvv', { change: 'replace', members: ['etcd-2', 'etcd-2'], hosts: ['s1', 's2'] }),
      /etcd-2 is listed more than once/,
    ],
  ])('%s is refused', (_what, { problems }, message) => {
    expect(problems.join(' ')).toMatch(message)
  })
})

describe('move', () => {
  test('the leader last, and the margin while one is down', () => {
    const { problems, steps, lowest } = plan('vLv', {
      change: 'move',
      members: ['etcd-1', 'etcd-2', 'etcd-3'],
      hosts: ['s1', 's2', 's3'],
    })
    expect(problems).toEqual([])
    expect(steps.map(({ member, host }) => `${member} ${host}`)).toEqual([
      'etcd-1 s1',
      'etcd-3 s3',
      'etcd-2 s2',
    ])
    expect(lowest).toBe(0)
  })

  test('no member is moved while one is dead, not even the dead one', () => {
    const { problems } = plan('Lvd', { change: 'move', members: ['etcd-3'], hosts: ['s1'] })
    expect(problems.join(' ')).toMatch(/etcd-3 is d\. Fix that first/)
  })
})

test('a new member is named after its host if the names are no series', () => {
  const given = cluster('Lvv')
  const renamed = { ...given, members: { first: 'h1', second: 'h2', third: 'h3' } }
  const asked: MembershipRequest = {
    change: 'expand',
    members: [],
    hosts: ['s1'],
    names: [],
    size: 0,
    even: true,
  }
  expect(planMembers(renamed, seen(''), asked).steps[0]?.name).toBe('s1')
})

test.each<[string, string, Partial<MembershipRequest>]>([
  ['added', 'Lvv', { change: 'expand', even: true }],
  ['put in the place of a dead one', 'Lvd', { change: 'replace', members: ['etcd-3'] }],
])('a member in a static pod is named after its host when it is %s', (_what, kinds, more) => {
  const given = cluster(kinds)
  const { s1 } = given.etcd
  if (s1 === undefined) throw new Error('no s1')
  const manifest = '/etc/kubernetes/manifests/etcd.yaml'
  const etcd = { ...given.etcd, s1: { ...s1, service: { manager: 'static-pod', manifest } as const } }
  const asked: MembershipRequest = {
    change: 'expand',
    members: [],
    hosts: ['s1'],
    names: [],
    size: 0,
    even: false,
    ...more,
  }
  expect(planMembers({ ...given, etcd }, seen(kinds), asked).steps[0]?.name).toBe('s1')
})

test.each([
  ['replace', 'Lvv', ['s1', 'h1', 'h2'], 'etcd-1>etcd-4 etcd-2>etcd-5 etcd-3>etcd-6'],
  ['move', 'Lvv', ['h2', 'h3', 's1'], 'etcd-3>etcd-3 etcd-2>etcd-2 etcd-1>etcd-1'],
  ['replace', 'Lvd', ['h2', 'h3', 's1'], 'etcd-3>etcd-3 etcd-2>etcd-4 etcd-1>etcd-5'],
  ['replace', 'Lvv', ['h2', 'h1', 's1'], 'h1 already runs etcd-1.'],
  ['replace', 'Lvd', ['s1', 's2', 'h1'], 'h1 already runs etcd-1.'],
] as const)('%s of %s to %j uses the hosts that become free', (change, kinds, hosts, expected) => {
  const { problems, steps } = plan(kinds, {
    change,
    members: ['etcd-1', 'etcd-2', 'etcd-3'],
    hosts: [...hosts],
  })
  expect(problems[0] ?? steps.map(({ member, name }) => `${member}>${name}`).join(' ')).toBe(expected)
})
