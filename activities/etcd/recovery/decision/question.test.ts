import { expect, test } from '@jest/globals'
import { codesOf, consequencesIn } from '../../../../dsl/program/consequence.ts'
import { fc } from '../../../../test/support/properties.ts'
import type { Values } from '../../../../dsl/util/json.ts'
import { revivedLeases } from '../../../../views/recovery.ts'
import { shortForm } from '../../../../views/run/consequences.ts'
import { fieldsOf } from '../../../common/given.ts'
import { recoverChoose } from './choose.ts'
import { recoverQuestion } from './question.ts'

const survey = {
  lost: true,
  verdict: 'yes',
  summary: 'No member has a leader.\nh1 (etcd-1): etcd stopped.',
  clusterId: 'c1',
  knownRevision: 120,
  knownIndex: 150,
  startable: ['h1'],
  hosts: [{ host: 'h1', member: 'etcd-1', reachable: true, data: 'there', readable: true, clusterId: 'c1' }],
  survivor: { possible: true, host: 'h1', revision: 118 },
  snapshot: { possible: true, host: 'h9', path: '/b1', revision: 100, at: 'noon' },
}
const manifest = { sha256: 'aa', clusterId: 'c1', revision: 100, keys: 40, takenAt: 'noon' }
const sent = { sha256: 'aa', hashed: true, backups: [manifest] }
const snapshot = { ok: true, revision: 100, totalKey: 41, storageVersion: '3.6.0' }
const point = { host: 'h9', path: '/b1', revision: 110 }
const withChanges = { ...sent, backups: [{ ...manifest, revision: 110 }] }

function question(asked: Values, prepared: Values = {}): Values {
  const request = {
    cluster: 'demo',
    way: 'snapshot',
    ...asked,
    survey: { ...survey, ...fieldsOf(asked['survey']) },
  }
  const choice = recoverChoose.complete?.({}, request) ?? null
  const plan = { hosts: ['h1'], outlook: 'etcd-1 on h1.' }
  const output = fieldsOf(recoverQuestion.complete?.({}, { cluster: 'demo', choice, plan, ...prepared }))
  const list = consequencesIn(output['list'] ?? [])
  return { ...output, brief: shortForm(list).join('\n'), details: list.map(({ text }) => text).join('\n') }
}

test.each<[string, Values, Values, Values]>([
  ['a snapshot', {}, {}, { loss: { source: 'h9:/b1', revision: 100, knownRevision: 120 } }],
  ['a survivor', { way: 'survivor' }, {}, { loss: { source: 'h1', revision: 118, knownRevision: 120 } }],
  [
    'a prepared snapshot',
    {},
    { sent, snapshot },
    { lostRevisions: 20, keys: [40], asChosen: true, raised: 1e9 + 100 },
  ],
  [
    'an unknown last write',
    { survey: { whyRevisionUnknown: 'Why.' } },
    { sent, snapshot },
    { lostRevisions: -1, loss: { knownRevision: -1 } },
  ],
  ['another cluster ID', { survey: { clusterId: 'c2' } }, { sent, snapshot }, { lostRevisions: -1 }],
  ['no manifest', {}, { sent: { ...sent, backups: [] }, snapshot }, { keys: [41, 40] }],
  ['no hash', {}, { sent: { ...sent, hashed: false }, snapshot }, { asChosen: false }],
  [
    'one host that cannot bump',
    {},
    { sent, snapshot: { ...snapshot, cannotBump: ['h2'] } },
    {
      bumpBy: 0,
      raised: 100,
      asChosen: false,
      brief: expect.stringContaining('the revision goes back') as never,
    },
  ],
  [
    'a survivor without a hash',
    { way: 'survivor' },
    { sent: { ...sent, hashed: false } },
    { asChosen: true },
  ],
  [
    'a survivor that cannot be bumped',
    { way: 'survivor' },
    { sent, snapshot: { ...snapshot, cannotBump: ['h2'] } },
    { bumpBy: 0, asChosen: false },
  ],
  [
    'no bump, by choice',
    { bump: 0 },
    { sent, snapshot: { ...snapshot, cannotBump: ['h2'] } },
    { asChosen: true },
  ],
  ['a small bump', { bump: 10 }, { sent, snapshot }, { bumpBy: 100 }],
  [
    'changes',
    { survey: { point } },
    { sent: withChanges, snapshot, point },
    { revision: 100, loss: { revision: 110 }, lostRevisions: 10, asChosen: true },
  ],
  [
    'damaged changes',
    { survey: { point } },
    { sent, snapshot, point: { ...point, revision: 100 } },
    { asChosen: false },
  ],
  [
    'an earlier state',
    { point, survey: { lost: false } },
    { sent: withChanges, snapshot },
    { loss: { source: 'h9:/b1', revision: 110, knownRevision: -1 }, evidence: '' },
  ],
])('the figures of %s', (_what, asked, prepared, figures) => {
  expect(question(asked, prepared)).toMatchObject(figures)
})

test('the question says what is wrong, what will be done, what is lost, and then the evidence', () => {
  const asked = { acknowledgeUnreachable: ['h2'], survey: { unreachable: ['h2'] } }
  expect(question(asked, { sent, snapshot })).toMatchObject({
    brief: [
      'demo has lost quorum.',
      'Proposed: restore a backup.',
      'Data loss: all writes since the backup (age unknown).',
      'You confirm that h2 stays off.',
      'Restored locks and leases will expire.',
      'No rollback, but the old data is kept.',
      '4 more in the details.',
    ].join('\n'),
    details: expect.stringMatching(
      /^demo has lost quorum\. No member has a leader\.\nrestore all members from h9:\/b1, revision 100, .*on h1\..*\nAfter revision 100: 20 revisions, up to 120\.\n.*h2 should come back.*off: h2\.$/s,
    ),
    evidence: 'h1 (etcd-1): etcd stopped.',
  })
})

test.each<[Values, Values, string]>([
  [{ rejected: ['/b2 is damaged.'] }, {}, 'WARNING: a newer backup cannot be used.'],
  [{ hosts: [{ ...survey.hosts[0], data: 'none' }] }, {}, '\nThere is no rollback.'],
  [
    { survivor: { ...survey.survivor, revision: 0 }, newestBackup: { ownership: 'own' } },
    { way: 'survivor' },
    'WARNING: the backup may be newer.',
  ],
])('with %j, the short form says what follows', (seen, asked, line) => {
  expect(question({ ...asked, survey: seen })['brief']).toContain(line)
})

test('a restore to a time says how to undo it', () => {
  expect(question({ point, survey: { lost: false } }, { sent: withChanges, snapshot })['brief']).toContain(
    'To undo it',
  )
})

test('what is unknown is never shown as 0 or as no loss, and preparing adds only warnings', () => {
  const way = fc.constantFrom('survivor', 'snapshot')
  fc.assert(
    fc.property(
      way,
      fc.constantFrom(0, 100),
      fc.boolean(),
      fc.boolean(),
      (way, revision, hashed, refusesLogin) => {
        const unknown = {
          whyRevisionUnknown: 'h2 is off.',
          whyIndexUnknown: 'h2 is off.',
          survivor: { ...survey.survivor, revision },
          snapshot: { ...survey.snapshot, revision },
        }
        const before = question({ way, survey: unknown })
        const after = question(
          { way, survey: unknown },
          { sent: { ...sent, hashed }, snapshot, refusesLogin },
        )
        expect(before['loss']).toMatchObject({ revision: revision || -1, knownRevision: -1 })
        for (const { list, brief } of [before, after])
          expect(JSON.stringify([list, brief])).not.toMatch(/revision 0|loss: none|No acknowledged writes/)
        const codes = codesOf(consequencesIn(before['list'] ?? []))
        const added = consequencesIn(after['list'] ?? []).filter(({ code = '' }) => !codes.includes(code))
        expect(added.map(({ code }) => code)).toEqual([
          ...(hashed ? [] : ['no-hash']),
          ...(refusesLogin ? ['password-differs'] : []),
        ])
      },
    ),
  )
})

test.each([
  ['snapshot', true],
  ['survivor', true],
  ['start', false],
])('with the way %s and keepLeases, revoked leases come back: %s', (way, isNamed) => {
  expect(JSON.stringify(question({ way, keepLeases: true })).includes(revivedLeases)).toBe(isNamed)
})

test('a snapshot of other members is refused unless a person accepts their names', () => {
  const foreign = { sent, snapshot: { ...snapshot, ok: false, whole: true, fits: true } }
  expect(() => question({}, foreign)).toThrow('cannot be used')
  expect(question({ otherNames: true }, foreign)).toMatchObject({ lostRevisions: 20 })
})

test.each([
  ['snapshot', 'survivor', true],
  ['snapshot', 'snapshot', false],
  ['survivor', 'survivor', false],
])('the way %s, if %s is recommended, warns about newer data: %s', (way, recommend, warns) => {
  const { brief, details } = question({ way, survey: { recommend } })
  expect([brief, details].map((text) => JSON.stringify(text).includes('newer'))).toEqual([warns, warns])
})

test.each([
  [104, false],
  [105, false],
  [106, true],
])('with changes that end at 105 instead of 110, a survivor at %d is offered: %s', (revision, isOffered) => {
  const seen = { point, recommend: 'snapshot', survivor: { ...survey.survivor, revision } }
  const whole = question({ survey: seen }, { sent: withChanges, snapshot, point })
  expect(JSON.stringify(whole)).not.toMatch(/newer-survivor|unusable/)
  const short = question({ survey: seen }, { sent, snapshot, point: { ...point, revision: 105 } })
  expect(codesOf(consequencesIn(short['list'] ?? [])).includes('newer-survivor')).toBe(isOffered)
  expect(short).toMatchObject({
    brief: expect.stringContaining('up to its first unusable change'),
    evidence: expect.stringMatching(/^Before the unusable changes were found:\n/),
  })
})

test.each([
  ['snapshot', 119, true],
  ['snapshot', 118, false],
  ['survivor', 119, false],
])(
  'if %s is recommended, a survivor at 118 and backups at %d cause a warning: %s',
  (recommend, revision, warns) => {
    const seen = { recommend, snapshot: { ...survey.snapshot, revision }, newestBackup: { ownership: 'own' } }
    const { details } = question({ way: 'survivor', survey: seen })
    expect(JSON.stringify(details).includes(`The backups reach revision ${revision}.`)).toBe(warns)
  },
)

test('changes that the survey found to end early are named, and are not covered by an approval in advance', () => {
  const conflicts = [{ kind: 'backup', host: 'h9', path: '/b1', text: 'the backup' }]
  const asked = (claimedRevision: number) =>
    question({ survey: { point, claimedRevision, conflicts } }, { sent: withChanges, snapshot, point })
  expect(asked(110)).toMatchObject({
    asChosen: true,
    details: expect.stringContaining('will have all writes'),
  })
  expect(asked(120)).toMatchObject({
    asChosen: false,
    brief: expect.stringMatching(/first unusable change.*a survivor is at revision 118, this backup at 110/s),
    details: expect.not.stringContaining('will have all writes'),
    evidence: 'h1 (etcd-1): etcd stopped.',
  })
})

test('a named survivor without a log is refused before anything stops', () => {
  const hosts = [{ ...survey.hosts[0], service: 'stopped', readable: false, clusterId: '' }]
  expect(() => question({ way: 'survivor', host: 'h1', over: true, survey: { hosts } })).toThrow(
    /h1 has no write-ahead log/,
  )
})
