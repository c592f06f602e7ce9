import { describe, expect, test } from '@jest/globals'
import { approve, group, manual, program, undoneBy, uses } from '../../test/replay/build.ts'
import { readPolicy, type Policy } from './policy.ts'
import { unanswerable } from './policy-fits.ts'

const text = `
roles:
  operator: [ada, grace]
  lead: [grace]
decisions:
  rollback: operator
  abort: [operator, lead]
`

test('a policy is parsed', () => {
  expect(readPolicy('policy.yaml', text)).toEqual({
    ok: true,
    value: {
      roles: { operator: ['ada', 'grace'], lead: ['grace'] },
      decisions: { rollback: ['operator'], abort: ['operator', 'lead'] },
    },
  })
})

const key = `ed25519:${'A'.repeat(43)}=`
const signed = `${text}signers:
  chat: { key: '${key}' }
  ada.l: { key: '${key}', people: [ada] }
`

test.each<[string, string, Partial<Policy>]>([
  [
    'signers, and the defaults with them',
    signed,
    {
      signers: { chat: { key }, 'ada.l': { key, people: ['ada'] } },
      unsigned: 'refuse',
      requesterApproves: false,
    },
  ],
  [
    'signers, and settings that override the defaults',
    `${signed}unsigned: accept\nrequesterApproves: true`,
    { unsigned: 'accept', requesterApproves: true },
  ],
  ['a second person without signers', `${text}requesterApproves: false`, { requesterApproves: false }],
  [
    'permissions in chat rooms',
    `${text}chat:\n  lead: { clusters: '*', may: [look, run] }\n  operator: { clusters: [demo, 'prod-*'], may: [look] }`,
    {
      chat: {
        lead: { clusters: ['*'], may: ['look', 'run'] },
        operator: { clusters: ['demo', 'prod-*'], may: ['look'] },
      },
    },
  ],
])('%s', (_what, source, expected) => {
  expect(readPolicy('policy.yaml', source)).toMatchObject({ ok: true, value: expected })
})

test('all problems are reported at once', () => {
  const read = readPolicy(
    'policy.yaml',
    `${text}  skip: laed\nunsigned: refuse\nchat:\n  boss: { clusters: demo, may: [look] }`,
  )
  if (read.ok) throw new Error('The policy was accepted.')
  expect(read.problems.map(({ from, message }) => [from.line, message])).toEqual([
    [8, 'The policy does not define the role "laed".'],
    [9, 'The policy rejects unsigned decisions but has no signers.'],
    [11, 'The policy does not define the role "boss".'],
  ])
})

test.each([
  [
    'an invalid key',
    `${text}signers: { chat: { key: 'ed25519:abc' } }`,
    'WRONG_VALUE',
    8,
    'signers.chat.key',
  ],
  ['a signer without a key', `${text}signers: { chat: {} }`, 'MISSING', 8, '"key"'],
  ['empty signers', `${text}signers: {}`, 'WRONG_VALUE', 8, 'has no signers'],
  [
    'a label instead of a pattern',
    `${text}chat: { lead: { clusters: 'env=prod', may: [look] } }`,
    'WRONG_VALUE',
    8,
    'chat.lead.clusters',
  ],
  [
    'an unknown permission',
    `${text}chat: { lead: { clusters: '*', may: [fly] } }`,
    'WRONG_VALUE',
    8,
    'chat.lead.may',
  ],
  ['an unknown key', `${text}people: []`, 'UNKNOWN_KEY', 8, '"people"'],
  ['an unknown decision', `${text}  cancel: lead`, 'UNKNOWN_KEY', 8, '"cancel"'],
  ['an unknown role', `${text}  skip: laed`, 'WRONG_VALUE', 8, 'does not define the role "laed"'],
  ['no roles', 'decisions: {}', 'MISSING', 1, '"roles"'],
  ['an empty role', 'roles: { lead: [] }', 'WRONG_VALUE', 1, 'roles.lead'],
  ['an invalid person', 'roles: { lead: [7] }', 'WRONG_TYPE', 1, 'roles.lead'],
  [
    'an invalid role name',
    'roles: { "the lead": [ada] }',
    'WRONG_VALUE',
    1,
    '"the lead" is not a valid name',
  ],
])('%s', (_what, source, code, line, words) => {
  const read = readPolicy('policy.yaml', source)
  if (read.ok) throw new Error('The policy was accepted.')
  expect(read.problems[0]).toMatchObject({ code, from: { line } })
  expect(read.problems[0]?.message).toContain(words)
})

describe('questions that nobody could answer', () => {
  const policy: Policy = { roles: { operator: ['ada', 'grace'], lead: ['grace'] }, decisions: {} }
  const asking = (terms: Parameters<typeof approve>[3]) =>
    program('p', [group('g', [approve('ok', 'Go?', {}, terms)])])

  test.each([
    [
      'no policy',
      asking({ by: ['lead'] }),
      undefined,
      'ada',
      /^Only the role lead can answer step "g\/ok", but this worker has no policy.*QUORATE_POLICY.*roles: \{ lead/,
    ],
    [
      'a role that the policy does not have',
      asking({ by: ['lead', 'boss'] }),
      policy,
      'ada',
      /the role boss can answer.*the worker's policy only defines operator and lead\. Add the missing role/,
    ],
    [
      'too few people',
      asking({ by: ['lead'], people: 2 }),
      policy,
      'ada',
      /requires 2 users with the role lead, but only grace has that role/,
    ],
    [
      'one person on two machines',
      asking({ by: ['lead'], people: 2 }),
      { ...policy, roles: { lead: ['grace@desk', 'grace@laptop'] } },
      'ada',
      /requires 2 users with the role lead, but only grace@laptop has that role/,
    ],
    [
      'only the requester',
      asking({ by: ['lead'], notRequester: true }),
      policy,
      'grace@x',
      /requires 1 user with the role lead, but nobody has that role, not counting grace@x, who is starting the run/,
    ],
    [
      'only the requester, and the policy requires another person',
      asking({ by: ['lead'] }),
      { ...policy, requesterApproves: false },
      'grace',
      /nobody has that role, not counting grace, who is starting the run/,
    ],
    [
      'a manual step in an undo',
      program('p', [undoneBy(uses('a', 'do'), manual('m', 'x', {}, { by: ['boss'] }))]),
      policy,
      'ada',
      /step "a\/undo\/m"/,
    ],
  ])('%s', (_what, subject, known, requester, sentence) => {
    const sentences = unanswerable(subject, known, requester)
    expect(sentences).toHaveLength(1)
    expect(sentences[0]).toMatch(sentence)
  })

  test.each([
    ['no question', program('p', [uses('a', 'do')]), undefined],
    ['a question for everybody', asking({ people: 3, notRequester: true }), undefined],
    ['a role with enough people', asking({ by: ['operator'], people: 2 }), policy],
    ['roles that together have enough people', asking({ by: ['lead', 'operator'], people: 2 }), policy],
  ])('can be answered: %s', (_what, subject, known) =>
    expect(unanswerable(subject, known, 'eve')).toEqual([]),
  )

  test("a step that only replaces the policy's question does not need a named requester", () => {
    const [always, strict] = [program('p', [approve('ok', 'Go?')]), { ...policy, requesterApproves: false }]
    const whenRequired = { kind: 'literal', value: 'disruption' } as const
    const optional = { ...always, steps: always.steps.map((step) => Object.assign({ whenRequired }, step)) }
    expect([always, optional].map((one) => unanswerable(one, strict, '').length)).toEqual([1, 0])
  })
})
