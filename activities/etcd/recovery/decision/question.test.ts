import { describe, expect, test } from '@jest/globals'
import { fc } from '../../../../test/support/properties.ts'
import {
  backupAt,
  decided,
  hostOf,
  outage,
  related,
  survivorOn,
} from '../../../../test/support/samples/recovery.ts'
import { revivedLeases } from '../../../../views/recovery.ts'
import { noPoint } from '../../backup/continuous/point.ts'
import type { RecoveryRequest } from './decision.ts'

type Request = Partial<RecoveryRequest>

const [survivor, backup] = [survivorOn('h1', 120), backupAt(100)]
const sent = { hashed: true, backups: [{ revision: 100, keys: 40 }] }
const snapshot = { ok: true, own: true, revision: 100, totalKey: 41, storageVersion: '3.6.0' }
const prepared = { sent, snapshot }
const point = {
  ...noPoint,
  host: 'h9',
  path: '/b1',
  clusterId: 'c1',
  revision: 110,
  takenAt: '2026-01-01T00:00:00Z',
}
const continuous = { copies: related(survivor, backupAt(110, { point })), claimedRevision: 110 }
const applied = (revision: number) => ({
  changes: { point: { ...point, revision } },
  sent: { ...sent, backups: [{ revision }] },
  snapshot,
})
const serving = { lost: false, verdict: 'no' }
const wrong = { ...serving, copies: [{ ...survivor, standing: 'served' }, backup] }
const named = { snapshotHost: 'h9', snapshotPath: '/b1' }
const blind = { named: backupAt(100, { takenAt: undefined, revision: undefined, evidence: 'claimed' }) }
const foreign = {
  named: backupAt(100, { cluster: 'prod', clusterId: 'c2', ownership: 'other', standing: 'foreign' }),
}
const cannotBump = { sent, snapshot: { ...snapshot, cannotBump: ['h2'] } }
const otherMembers = { sent, snapshot: { ...snapshot, ok: false, own: false, whole: true, fits: true } }

/** By default, restores a backup at revision 100 although the survivor is at 120. */
const asked = (survey: object = {}, request: Request = {}, ...found: object[]) =>
  decided(outage({ copies: related(survivor, backup), ...survey }), { way: 'snapshot', ...request }, ...found)

test.each<[string, object, Request, object, object]>([
  ['a snapshot', {}, {}, {}, { harm: { source: 'h9:/b1', revision: 100, knownRevision: 120 } }],
  ['a survivor', {}, { way: 'survivor' }, {}, { harm: { source: 'h1', revision: 120, knownRevision: 120 } }],
  ['a prepared snapshot', {}, {}, prepared, { keys: [40], revision: 100, bumpBy: 1e9 }],
  ['an unknown last write', { voters: 3 }, {}, prepared, { harm: { knownRevision: -1 } }],
  ['another cluster ID', { clusterId: 'c2' }, {}, prepared, { harm: { knownRevision: -1 } }],
  ['no manifest', blind, named, { sent: { hashed: true }, snapshot }, { keys: [41, 40] }],
  ['a given number of keys', {}, { keys: 7 }, prepared, { keys: [7] }],
  ['one host that cannot bump', {}, {}, cannotBump, { bumpBy: 0 }],
  ['a small bump', {}, { bump: 10 }, prepared, { bumpBy: 100 }],
  ['changes', continuous, {}, applied(110), { revision: 100, harm: { revision: 110, knownRevision: 120 } }],
  [
    'an earlier state',
    serving,
    { point },
    applied(110),
    { harm: { source: 'h9:/b1', revision: 110, knownRevision: -1 } },
  ],
])('the figures of %s', (_what, survey, request, found, figures) => {
  expect(asked(survey, request, found).restore).toMatchObject({ ...figures })
})

test('the question says what is wrong, what will be done, what is lost, and then the evidence', () => {
  const { brief, question } = asked({ copies: [backup] }, { acknowledgeUnreachable: ['h2'] }, prepared)
  expect(brief.split('\n').slice(0, -1)).toEqual([
    'demo has lost quorum.',
    'Proposed: restore a backup.',
    'Data loss: any writes after 2026-01-01 00:00:00 UTC.',
    'You confirm that h2 stays off.',
    'Restored locks and leases will expire.',
    'No rollback, but the old data is kept.',
    'Restart watching clients afterwards.',
  ])
  expect(question.evidence).toMatch(/^h1 \(etcd-1\): etcd stopped\.\n.*\nChosen: snapshot\./)
})

test.each<[string, object, Request, string]>([
  ['a newer backup is damaged', { rejected: ['/b2 is damaged.'] }, {}, 'a newer backup cannot be used'],
  [
    'no host has data',
    { copies: [backup], hosts: [hostOf(1, { data: 'none' })] },
    {},
    '\nThere is no rollback.',
  ],
  ['a survivor is ahead', {}, {}, 'a survivor is at revision 120, this backup at 100'],
  [
    'a backup is ahead',
    { copies: related(survivor, backupAt(121)) },
    { way: 'survivor' },
    'the backups have newer data',
  ],
  ['a start is enough', { diagnosis: { method: 'start' } }, {}, 'starting the members may be enough'],
  ["the backup is another cluster's", foreign, named, 'restore a backup of prod'],
  ['the data was given up', { named: { ...backup, standing: 'given-up' } }, named, 'given up earlier'],
  ['it goes back to a time', serving, { point }, 'To undo it'],
  ['it replaces a serving cluster', wrong, {}, 'back it up and stop it first'],
])('if %s, the short form says so', (_what, survey, request, line) => {
  expect(asked(survey, request).brief).toContain(line)
})

test.each(['survivor', 'snapshot'] as const)('a %s that is not behind gets no warning', (way) => {
  expect(asked({ copies: related(survivor, backupAt(120)) }, { way }).brief).not.toContain('WARNING')
})

test('the evidence names silent hosts of backups once, without their errors', () => {
  const { evidence } = asked({
    unlisted: ['h1'],
    unknown: ['The backups on h1 are unknown: no route.'],
  }).question
  expect(evidence).toMatch(/\nCould not check the backups on h1\. There may be a newer backup there/)
  expect(evidence).not.toContain('no route')
})

test('the evidence lists data that was given up', () => {
  const old = survivorOn('h1', 900, { path: '/old', aside: { log: '' }, standing: 'given-up' })
  expect(asked({ copies: [old, backup] }).question.evidence).toMatch(
    /Not proposed: the directory h1:\/old.*gave up/,
  )
})

test('what is unknown is never shown as 0 or as no loss, and preparing adds only warnings', () =>
  fc.assert(
    fc.property(
      fc.constantFrom('survivor', 'snapshot'),
      fc.constantFrom(undefined, 100),
      fc.boolean(),
      fc.boolean(),
      (way, revision, hashed, refusesLogin) => {
        const copies = [way === 'survivor' ? survivorOn('h1', revision) : backupAt(0, { revision })]
        const found = { sent: { ...sent, hashed }, snapshot, changes: { refusesLogin } }
        const [before, after] = [
          asked({ copies, voters: 3 }, { way }),
          asked({ copies, voters: 3 }, { way }, found),
        ]
        expect(before.restore.harm).toMatchObject({ revision: revision ?? -1, knownRevision: -1 })
        for (const { question } of [before, after])
          expect(JSON.stringify(question)).not.toMatch(/revision 0|"none|No acknowledged writes/)
        expect(after.codes.filter((code) => !before.codes.includes(code))).toEqual([
          ...(refusesLogin ? ['password-differs'] : []),
          ...(hashed || way === 'survivor' ? [] : ['no-hash']),
        ])
      },
    ),
  ))

test.each([
  ['snapshot', true],
  ['survivor', true],
  ['start', false],
] as const)('with the way %s and keepLeases, revoked leases come back: %s', (way, isNamed) => {
  const { question } = asked({ voters: 3 }, { way, keepLeases: true })
  expect(JSON.stringify(question).includes(revivedLeases)).toBe(isNamed)
})

test('a snapshot of other members is refused, questioned or accepted, as the runbook asks', () => {
  expect(() => asked({}, { otherNames: 'refuse' }, otherMembers)).toThrow('cannot be used')
  expect(asked({}, { otherNames: 'ask' }, otherMembers).codes).toContain('other-members')
  expect(asked({}, { otherNames: 'accept' }, otherMembers).codes).not.toContain('other-members')
})

test.each([
  [104, false],
  [105, false],
  [106, true],
])('with changes that end at 105 instead of 110, a survivor at %d is offered: %s', (revision, isOffered) => {
  const survey = { ...continuous, copies: related(survivorOn('h1', revision), backupAt(110, { point })) }
  expect(JSON.stringify(asked(survey, {}, applied(110)).question)).not.toMatch(/newer-survivor|unusable/)
  const { codes, brief } = asked(survey, {}, applied(105))
  expect(codes.includes('newer-survivor')).toBe(isOffered)
  expect(brief).toContain('up to its first unusable change')
})

describe('an approval', () => {
  test.each<[string, object, Request, object, boolean]>([
    ['a backup', {}, {}, prepared, true],
    ['complete changes', continuous, {}, applied(110), true],
    [
      'a survivor, whose copy has no hash',
      {},
      { way: 'survivor' },
      { sent: { hashed: false }, snapshot },
      true,
    ],
    ['a revision that stays by choice', {}, { bump: 0 }, cannotBump, true],
    ['a revision that cannot be raised', {}, {}, cannotBump, false],
    ['the same for a survivor', {}, { way: 'survivor' }, cannotBump, false],
    ['a snapshot without a hash', {}, {}, { sent: { ...sent, hashed: false }, snapshot }, false],
    ['a snapshot of other members', {}, {}, otherMembers, false],
    ["another cluster's backup", foreign, named, prepared, false],
    ['a Patroni that cannot be put on hold', {}, {}, { replaced: { unplaced: ['h1'] } }, false],
    ['changes that end early', continuous, {}, applied(105), false],
    [
      'changes that the survey found to end early',
      { ...continuous, claimedRevision: 120 },
      {},
      applied(110),
      false,
    ],
    [
      'changes of which none can be used',
      continuous,
      {},
      { ...prepared, point: { ...point, revision: 100 } },
      false,
    ],
    ['the replacement of a serving cluster', wrong, {}, prepared, false],
  ])('in advance, given %s', (_what, survey, request, found, isApproved) => {
    expect(asked(survey, { approved: true, ...request }, found).question.isApproved).toBe(isApproved)
    expect(asked(survey, request, found).question.isApproved).toBe(false)
  })

  test.each<[string, object, Request, string]>([
    ['a start', {}, { way: 'start' }, 'first'],
    ['a backup', {}, {}, 'early'],
    ['a survivor', {}, { way: 'survivor' }, 'last'],
    ['prepare=false', {}, { prepare: false }, 'first'],
    ['a snapshot without a manifest', blind, { ...named, prepare: false }, 'last'],
    ['a backup that replaces a serving cluster', wrong, {}, 'early'],
    ['a member that replaces a serving cluster', serving, { way: 'survivor' }, 'first'],
  ])('of %s is asked for at the right time', (_what, survey, request, when) => {
    const { asksFirst, asksEarly } = asked(survey, request).question
    expect({ asksFirst, asksEarly }).toEqual({ asksFirst: when === 'first', asksEarly: when === 'early' })
  })

  test.each<[string, Request, object, boolean]>([
    ['nothing new', {}, prepared, true],
    ['a new warning', {}, cannotBump, false],
    ['a loss where there was none', { way: 'survivor' }, { tried: { result: { kind: 'rejected' } } }, false],
  ])('that came first, if the preparation finds %s', (_what, request, found, holds) => {
    expect(asked({}, { prepare: false, ...request }, found).question.isAsAnnounced).toBe(holds)
  })
})

describe('the result', () => {
  const restored = { backup: '/b2' }
  const leftOut = { plan: { moves: [{ former: 'etcd-2' }], left: ['etcd-2'] }, restored }
  const planes = { planes: ['h1'] }

  test.each([true, false])(
    'warns about hosts that were left out if no worker stays: %s',
    (isWorkerTemporary) => {
      const { warning, todo } = asked({ unreachable: ['h2'], isWorkerTemporary }, {}, leftOut).result
      expect(warning).toMatch(
        isWorkerTemporary ? /^No worker stays to fence h2.*run etcd-fence-returned -c demo/ : /^$/,
      )
      expect(todo.join()).toContain('etcd-fence-returned')
    },
  )

  test('of a start leaves nothing to do', () => {
    expect(asked({}, { way: 'start' }).result).toMatchObject({
      way: 'start',
      todo: [],
      lost: '',
      lostCount: 0,
    })
  })

  test.each<[string, object, object, RegExp[]]>([
    ['a plain restore', {}, {}, [/Restart every client/]],
    [
      'an alarm and no backup',
      {},
      { restored: { alarm: 'Full.' } },
      [/etcd-maintenance/, /Restart every/, /run etcd-backup -c demo/],
    ],
    ['a member without a host', {}, leftOut, [/Restart every/, /etcd-add-member -c demo -i name=etcd-2/]],
    [
      'other endpoints',
      {},
      { plan: { endpointsBefore: ['a'], endpoints: ['b'] } },
      [/Point the clients at `b/, /Restart every/],
    ],
    ['replaced data', {}, { saved: ['h1:/wrong'] }, [/Restart every/, /replaced data: `h1:\/wrong/]],
    ['a control plane', { controlPlane: planes }, {}, []],
    [
      'a host of it that is away',
      { controlPlane: { ...planes, unreachable: ['api'] } },
      {},
      [/Once api can be reached.*etcd-after-change/],
    ],
    [
      'other nodes',
      { controlPlane: planes },
      { kubernetes: { otherNodes: ['n1'] } },
      [/n1, run: `systemctl restart kubelet/],
    ],
  ])('ends with what is left to do after %s', (_what, survey, found, todo) => {
    expect(asked(survey, {}, { restored, ...found }).result.todo).toEqual(
      [/newer writes in the members' old data/, ...todo, /etcd-clean-up/].map((line) =>
        expect.stringMatching(line),
      ),
    )
  })

  test.each<[string, object, Request, number]>([
    ['is known', {}, {}, 20],
    ['is unknown', { voters: 3 }, {}, -1],
    ['is unknown for a survivor', { voters: 3 }, { way: 'survivor' }, -1],
    ['is of another history', foreign, named, -1],
  ])('counts a loss that %s', (_what, survey, request, count) => {
    expect(asked(survey, request).result.lostCount).toBe(count)
  })
})
