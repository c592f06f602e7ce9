import { describe, expect, test } from '@jest/globals'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Approval } from '../contract/ports.ts'
import { type DecisionRequest, termsOf, whyNotAllowed } from './who-may.ts'

const policy: Policy = {
  roles: { operator: ['ada', 'grace'], lead: ['grace', 'Linus@office'] },
  decisions: { rollback: ['operator'], abort: ['lead', 'operator'], skip: ['lead'] },
}
const another: Policy = { ...policy, requesterApproves: false }
const asked = (terms: Partial<Approval> = {}): Approval => ({ message: 'Go on?', markdown: '', ...terms })
const deciding = (rest: Partial<DecisionRequest>): DecisionRequest => ({
  decision: 'approve',
  by: 'ada@laptop',
  policy,
  requester: 'eve@laptop',
  ...rest,
})
const ada = { kind: 'approve', by: 'ada@laptop', reason: '' } as const

describe('they may', () => {
  test.each<[string, Partial<DecisionRequest>]>([
    ['everybody, where nothing is said', { decision: 'retry', by: 'mallory' }],
    ['everybody, without a policy', { decision: 'skip', policy: undefined, by: undefined }],
    ['nobody in particular approves, where nothing is said', { by: undefined, approval: asked() }],
    ['whoever has the role, from any machine', { decision: 'rollback' }],
    ['letter case aside', { decision: 'rollback', by: 'ADA' }],
    ['whoever has one of several roles', { decision: 'abort', by: 'grace' }],
    ['a name with its machine, from there', { decision: 'skip', by: 'linus@office' }],
    ['the role of the step', { by: 'grace', approval: asked({ by: ['lead'] }) }],
    ['another than who started it', { approval: asked({ notRequester: true }) }],
    ['who started it may say no', { decision: 'reject', by: 'eve', approval: asked({ notRequester: true }) }],
    [
      'whoever started it overrides a guard, without a policy',
      { by: 'eve', policy: undefined, approval: asked({ overrides: 'health' }) },
    ],
    ['another overrides it, with one', { approval: asked({ overrides: 'health' }) }],
    [
      'who started it, where the policy says so',
      { by: 'eve', policy: { ...policy, requesterApproves: true }, approval: asked() },
    ],
    [
      'who started it confirms what they did by hand',
      { decision: 'confirm', by: 'eve', policy: another, approval: asked({ manual: true }) },
    ],
    ['the second of two', { by: 'grace', approval: asked({ people: 2, given: [ada] }) }],
    [
      'a step’s role is not asked of whoever aborts',
      { decision: 'abort', approval: asked({ by: ['lead'] }) },
    ],
  ])('%s', (_what, rest) => expect(whyNotAllowed(deciding(rest))).toBeUndefined())
})

describe('they may not', () => {
  test.each<[string, Partial<DecisionRequest>, string]>([
    [
      'without the role',
      { decision: 'skip' },
      '"skip" requires the role lead (grace, Linus@office), which ada@laptop does not have.',
    ],
    [
      'override a guard in a run of their own',
      { by: 'eve', approval: asked({ overrides: 'health' }) },
      'eve started this run, so another user must approve it.',
    ],
    [
      'answer without the role of the step',
      { decision: 'answer', approval: asked({ by: ['lead'] }) },
      '"answer" requires the role lead',
    ],
    [
      'answer, where they may not approve',
      { decision: 'answer', policy: { ...policy, decisions: { approve: ['lead'] } } },
      '"answer" requires the role lead',
    ],
    ['from another machine', { decision: 'skip', by: 'linus@home' }, 'which linus@home does not have.'],
    [
      'without a name',
      { decision: 'skip', by: undefined },
      'Identify yourself ({"by": "…"}): "skip" requires the role lead',
    ],
    [
      'without one of several roles',
      { decision: 'abort', by: 'bob' },
      'requires the role lead (grace, Linus@office) or operator (ada, grace)',
    ],
    [
      'without the role of the step',
      { approval: asked({ by: ['lead'] }) },
      '"approve" requires the role lead',
    ],
    [
      'reject without it',
      { decision: 'reject', approval: asked({ by: ['lead'] }) },
      '"reject" requires the role lead',
    ],
    [
      'confirm without it',
      { decision: 'confirm', approval: asked({ manual: true, by: ['lead'] }) },
      '"confirm" requires the role lead',
    ],
    [
      'with a role nobody knows',
      { approval: asked({ by: ['boss'] }) },
      '"approve" requires the role boss ()',
    ],
    [
      'who started it',
      { by: 'eve@phone', approval: asked({ notRequester: true }) },
      'eve@phone started this run, so another user must approve it.',
    ],
    [
      'who started it, by the policy',
      { by: 'eve@phone', policy: another, approval: asked() },
      'eve@phone started this run, so another user must approve it.',
    ],
    [
      'who started it override a guard, whatever the policy lets them approve',
      { by: 'eve', policy: { ...policy, requesterApproves: true }, approval: asked({ overrides: 'health' }) },
      'eve started this run, so another user must approve it.',
    ],
    [
      'nobody in particular, where it matters',
      { by: undefined, approval: asked({ notRequester: true }) },
      'Identify yourself',
    ],
    [
      'twice',
      { by: 'Ada@phone', approval: asked({ people: 2, given: [ada] }) },
      'ada@laptop has already approved this; 1 more user must approve.',
    ],
  ])('%s', (_what, rest, sentence) => expect(whyNotAllowed(deciding(rest))).toContain(sentence))
})

test('the terms of a question', () => {
  const approval = asked({
    by: ['lead'],
    people: 2,
    notRequester: true,
    given: [ada],
    expiresMs: 0,
    typed: 'h1',
  })
  expect(termsOf({ approval, offers: ['approve', 'rollback'] }, { policy, requester: 'eve' })).toEqual([
    'Only the role lead (grace, Linus@office) can answer.',
    '2 different users must approve; so far: ada@laptop.',
    'eve, who started the run, cannot approve it.',
    'To confirm it, type "h1".',
    'The step fails if it is not approved by 1970-01-01T00:00:00Z.',
    'Only the role operator (ada, grace) can roll back.',
  ])
  const terms = { policy: another, requester: 'eve' }
  expect(termsOf({ approval: asked(), offers: [] }, terms)).toEqual([
    'eve, who started the run, cannot approve it.',
  ])
  expect(termsOf({ approval: asked({ manual: true }), offers: [] }, terms)).toEqual([])
  const signed = { policy: { ...policy, unsigned: 'refuse' }, requester: 'eve' } as const
  expect(termsOf({ offers: ['retry'] }, signed)).toEqual([
    'Only signed decisions are accepted. The Temporal UI cannot send them.',
  ])
  expect(termsOf({ offers: ['retry'] }, { policy: undefined, requester: '' })).toEqual([])
})
