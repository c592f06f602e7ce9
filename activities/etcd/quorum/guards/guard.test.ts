import { expect, test } from '@jest/globals'
import { quorumOf, summarizeMembers } from '../status/assess.ts'
import { refusalsOfPause, refusalsOfRemoval, refusalsOfStop } from './guard.ts'
import { countedMembers, whyNotAdd, whyNotPromote } from './projected-quorum.ts'
import type { Inspection, MemberView } from '../status/inspection.ts'

const whyNotDisrupt = (...asked: Parameters<typeof refusalsOfStop>) => refusalsOfStop(...asked)[0]?.why
const whyNotPause = (...asked: Parameters<typeof refusalsOfPause>) => refusalsOfPause(...asked)[0]?.why

type Kind = 'well' | 'down' | 'removed' | 'unknown' | 'lagging' | 'learner' | 'unstarted'

function alarms(...texts: readonly string[]): Pick<Inspection, 'alarms' | 'raised'> {
  const raised = texts.map((text) => {
    const [kind, member = ''] = text.split(' on ')
    return { kind: kind === 'CORRUPT' ? kind : 'NOSPACE', member, memberId: member } as const
  })
  return { alarms: [...texts], raised }
}

/** Builds an inspection of members m1, m2, …. The first is the leader. */
function cluster(...kinds: readonly Kind[]): Inspection {
  const members = kinds.map((kind, index) => view(`m${index + 1}`, kind, index === 0))
  const voters = members.filter(({ id, isLearner }) => id !== '' && !isLearner).length
  const quorum = quorumOf(voters)
  return {
    ...summarizeMembers(members, voters),
    clusterId: 'c',
    voters,
    quorum,
    leader: 'm1',
    healthy: true,
    agree: true,
    comparable: true,
    differing: [],
    margin: members.filter((member) => member.healthy).length - quorum,
    hash: '',
    hashedRevision: 1,
    revision: 1,
    version: '3.6.16',
    skew: 0,
    maxLag: 0,
    newestVersion: '3.6.16',
    clusterVersion: '3.6.0',
    storageVersion: '3.6.0',
    downgradeTo: '',
    raftTerm: 2,
    dbSizeBytes: 1,
    dbSizeInUseBytes: 1,
    learners: kinds.filter((kind) => kind === 'learner' || kind === 'unstarted').length,
    split: false,
    alarms: [],
    raised: [],
    findings: [],
    problems: [],
    members,
    byName: Object.fromEntries(members.map((member) => [member.name, member])),
  }
}

function view(name: string, kind: Kind, isLeader: boolean): MemberView {
  const healthy = kind === 'well'
  return {
    name,
    id: kind === 'removed' ? '' : name,
    host: name,
    peerHost: name,
    reachable: kind !== 'down' && kind !== 'unknown',
    serves: kind === 'well' || kind === 'lagging' ? 'yes' : kind === 'unknown' ? 'unknown' : 'no',
    stray: false,
    healthy,
    why: healthy ? '' : `${name} is ${kind}`,
    reason: healthy ? '' : 'member-unreachable',
    started: true,
    isLeader,
    isLearner: kind === 'learner' || kind === 'unstarted',
    version: '3.6.16',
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
    clusterVersion: '3.6.0',
    storageVersion: '3.6.0',
    downgradeTo: '',
  }
}

const may = undefined

test.each<[string, Inspection, string, RegExp | undefined]>([
  ['one member: never', cluster('well'), 'm1', /only voting member/],
  ['one member, beside one that was removed', cluster('well', 'removed'), 'm1', /only voting member/],
  ['the removed one of two', cluster('well', 'removed'), 'm2', may],
  [
    'two members: the other is no quorum',
    cluster('well', 'well'),
    'm2',
    /1 of 2 voting members would remain, but quorum requires 2/,
  ],
  ['three well members', cluster('well', 'well', 'well'), 'm3', may],
  ['three well members, the leader', cluster('well', 'well', 'well'), 'm1', may],
  [
    'four well members: three are left, which is the quorum',
    cluster('well', 'well', 'well', 'well'),
    'm4',
    may,
  ],
  ['five well members', cluster('well', 'well', 'well', 'well', 'well'), 'm5', may],
  [
    'three, another down',
    cluster('well', 'down', 'well'),
    'm3',
    /all other members must be healthy, but m2 is down/,
  ],
  [
    'five, another down: a quorum would be left, and still no',
    cluster('well', 'down', 'well', 'well', 'well'),
    'm5',
    /m2 is down/,
  ],
  ['three, another lagging', cluster('well', 'lagging', 'well'), 'm3', /m2 is lagging/],
  ['three and a learner', cluster('well', 'well', 'well', 'learner'), 'm3', /m4 is learner/],
  ['three and one that never started', cluster('well', 'well', 'well', 'unstarted'), 'm3', /m4 is unstarted/],
  ['the only one that is unwell itself', cluster('well', 'well', 'lagging'), 'm3', may],
  ['the one that is down by its endpoint, the others well', cluster('well', 'well', 'down'), 'm3', may],
  ['the learner, the voters well', cluster('well', 'well', 'well', 'learner'), 'm4', may],
  ['the learner beside a single voter', cluster('well', 'learner'), 'm2', may],
  ['the learner beside a dead voter', cluster('well', 'down', 'well', 'learner'), 'm4', may],
  ['a dead one of five beside another', cluster('well', 'down', 'down', 'well', 'well'), 'm2', may],
  ['an unknown one, the others well', cluster('well', 'well', 'unknown'), 'm3', may],
  ['three, another unknown', cluster('well', 'unknown', 'well'), 'm3', /must be healthy, but m2 is unknown/],
  [
    'an unknown one of five beside a dead one',
    cluster('well', 'unknown', 'down', 'well', 'well'),
    'm2',
    /m3 is down/,
  ],
  [
    'a lagging one of five beside a dead one',
    cluster('well', 'lagging', 'down', 'well', 'well'),
    'm2',
    /m3 is down/,
  ],
  ['a dead one of five beside an unknown one', cluster('well', 'unknown', 'down', 'well', 'well'), 'm3', may],
  [
    'a dead one of three beside an unknown one',
    cluster('well', 'unknown', 'down'),
    'm3',
    /1 of 3 voting members would remain/,
  ],
  [
    'a dead one of three beside another',
    cluster('well', 'down', 'down'),
    'm2',
    /1 of 3 voting members would remain, but quorum requires 2. m3 is down/,
  ],
])('%s', (_situation, seen, member, refusal) => {
  const verdict = whyNotDisrupt(seen, member)
  if (refusal === undefined) expect(verdict).toBeUndefined()
  else expect(verdict).toMatch(refusal)
})

test('a host without a member may always be stopped', () => {
  expect(whyNotDisrupt(cluster('down', 'down'), undefined)).toBeUndefined()
})

test.each([
  ['an alarm', alarms('NOSPACE on m1'), /an alarm is active: NOSPACE on m1/],
  ['two clusters', { clusterId: '' }, /different cluster IDs/],
  ['no leader', { leader: '' }, /do not agree on a leader/],
])('%s forbids it', (_what, over, message) => {
  expect(whyNotDisrupt({ ...cluster('well', 'well', 'well'), ...over }, 'm3')).toMatch(message)
})

test('an unhealthy member may be stopped despite its alarm', () => {
  const seen = { ...cluster('well', 'well', 'lagging'), ...alarms('CORRUPT on m3') }
  expect(whyNotDisrupt(seen, 'm3')).toBeUndefined()
})

test('one of two corrupt members may be stopped while the others are a quorum', () => {
  const seen = {
    ...cluster('well', 'well', 'well', 'lagging', 'lagging'),
    ...alarms('CORRUPT on m4', 'CORRUPT on m5'),
  }
  expect(whyNotDisrupt(seen, 'm5')).toBeUndefined()
})

test('`alone` allows to stop the only voter, and no other member', () => {
  expect(whyNotDisrupt(cluster('well'), 'm1', true)).toBeUndefined()
  expect(whyNotDisrupt(cluster('well', 'down', 'well'), 'm3', true)).toMatch(/m2 is down/)
})

test.each<[string, Inspection, readonly string[]]>([
  ['nothing', cluster('well', 'well', 'well', 'well', 'well'), []],
  ['another down, of five', cluster('well', 'down', 'well', 'well', 'well'), ['health']],
  ['another down, of three', cluster('well', 'down', 'well'), ['health', 'quorum']],
  ['one of two', cluster('well', 'well'), ['quorum']],
  [
    'all of it',
    { ...cluster('well', 'down', 'well'), ...alarms('CORRUPT on m2'), leader: '' },
    ['health', 'alarm', 'leader', 'quorum'],
  ],
  ['nobody can be asked', cluster('unknown', 'unknown', 'unknown'), ['health', 'identity', 'quorum']],
  [
    'an unknown one, and an alarm of another',
    { ...cluster('well', 'well', 'unknown'), ...alarms('NOSPACE on m1') },
    ['alarm'],
  ],
  [
    'two clusters, which nobody may let pass',
    { ...cluster('well', 'well', 'well'), clusterId: '' },
    ['identity'],
  ],
])('all refusing guards are reported: %s', (_what, seen, guards) => {
  expect(refusalsOfStop(seen, seen.members.at(-1)?.name).map(({ guard }) => guard)).toEqual(guards)
})

test.each<[string, Inspection, string, number, readonly string[]]>([
  ['one of three, a margin of one', cluster('well', 'well', 'well'), 'm3', 1, ['margin']],
  ['one of three, a margin of none', cluster('well', 'well', 'well'), 'm3', 0, []],
  ['one of three beside a dead one', cluster('well', 'down', 'well'), 'm3', 0, ['quorum']],
  ['one of three beside a dead one, more margin', cluster('well', 'down', 'well'), 'm3', 1, ['quorum']],
  ['a dead one of three', cluster('well', 'well', 'down'), 'm3', 1, []],
  ['an unknown one of three, which may serve', cluster('well', 'well', 'unknown'), 'm3', 1, ['margin']],
  ['one of three beside an unknown one', cluster('well', 'unknown', 'well'), 'm3', 0, ['quorum']],
  ['the only voter', cluster('well', 'learner'), 'm1', 0, ['last']],
  ['a learner', cluster('well', 'learner'), 'm2', 1, []],
  ['one that is gone', cluster('well', 'well', 'well'), 'm9', 1, []],
])('a removal: %s', (_what, seen, member, margin, guards) => {
  expect(refusalsOfRemoval(seen, { member, id: '', margin }).map(({ guard }) => guard)).toEqual(guards)
})

test('no member is added or promoted on the strength of unknown voters, and the quorum is not called lost', () => {
  const seats = countedMembers(cluster('well', 'unknown', 'unknown', 'learner').members)
  expect(whyNotAdd(seats, true)).toMatch(/^too few voting members are known to be healthy/)
  expect(whyNotPromote(seats, 'm4')).toMatch(/^too few voting members are known to be healthy/)
})

const full = alarms('NOSPACE on m1', 'NOSPACE on m2')

test.each<[string, Inspection, string, boolean, RegExp | undefined]>([
  ['three well members', cluster('well', 'well', 'well'), 'm3', false, may],
  [
    'three well members whose databases are full',
    { ...cluster('well', 'well', 'well'), ...full },
    'm3',
    false,
    may,
  ],
  [
    'an alarm of another kind',
    { ...cluster('well', 'well', 'well'), ...alarms('CORRUPT on m1') },
    'm3',
    false,
    /an alarm is active: CORRUPT/,
  ],
  [
    'the same, an outage accepted',
    { ...cluster('well', 'well', 'well'), ...alarms('CORRUPT on m1') },
    'm3',
    true,
    /CORRUPT/,
  ],
  ['it is not well itself', cluster('well', 'well', 'lagging'), 'm3', false, /not healthy: m3 is lagging/],
  ['another is down', cluster('well', 'down', 'well'), 'm3', false, /m2 is down/],
  ['it is unknown', cluster('well', 'well', 'unknown'), 'm3', true, /m3 is unknown/],
  ['another is unknown', cluster('well', 'unknown', 'well'), 'm3', true, /m2 is unknown/],
  ['another is down, an outage accepted', cluster('well', 'down', 'well'), 'm3', true, /m2 is down/],
  ['the only one', cluster('well'), 'm1', false, /only voting member/],
  ['the only one, an outage accepted', cluster('well'), 'm1', true, may],
  ['one of two', cluster('well', 'well'), 'm2', false, /1 of 2 voting members would remain/],
  ['one of two, an outage accepted', cluster('well', 'well'), 'm2', true, may],
  ['one that is no member', cluster('well', 'well', 'well'), 'm9', true, /m9 is not a member/],
])('a pause: %s', (_situation, seen, member, outage, refusal) => {
  const verdict = whyNotPause(seen, { member, outage })
  if (refusal === undefined) expect(verdict).toBeUndefined()
  else expect(verdict).toMatch(refusal)
})

test.each([
  [1, 1],
  [2, 2],
  [3, 2],
  [4, 3],
  [5, 3],
  [7, 4],
])('%i voters have a quorum of %i', (voters, quorum) => expect(quorumOf(voters)).toBe(quorum))
