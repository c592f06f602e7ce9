import { expect, test } from '@jest/globals'
import type { Policy } from '../../dsl/policy/policy.ts'
import type { Consequence } from '../../dsl/program/consequence.ts'
import type { HarmKind } from '../../dsl/program/harm.ts'
import type { Step } from '../../dsl/program/program.ts'
import type { Approval, Waiting } from '../contract/ports.ts'
import type { EarlierApproval } from '../contract/scheduled-run.ts'
import { earlierAnswerTo } from './earlier-approvals.ts'

const steps = [
  { kind: 'approve', key: 'go' },
  { kind: 'approve', key: 'other' },
  { kind: 'uses', key: 'restart' },
] as unknown as readonly Step[]
const harm = (kind: HarmKind) => ({ harm: { cluster: 'demo', kind } })
const restart: Consequence = { kind: 'change', text: 'restart 3 members' }
const slow: Consequence = { kind: 'warning', code: 'slow', text: 'takes 5 s' }
const shown = { message: 'Go?', consequences: [restart, slow] }
const earlier: EarlierApproval = {
  ask: 1,
  atMs: 0,
  step: 'go',
  terms: harm('disruption'),
  shown,
  approvers: [{ by: 'grace', comment: '', door: 'cli', update: 'u' }],
}
const policy: Policy = { roles: { lead: ['linus'] }, decisions: {} }

function answer(step: string, asked: Partial<Approval>, used: readonly string[] = [], rollingBack = false) {
  const approval = { ...shown, markdown: '', ...harm('disruption'), ...asked }
  const waiting = { approval, failure: { step }, rollingBack } as Waiting
  return earlierAnswerTo(waiting, { given: [earlier], used }, { steps }, { policy, requester: 'ada' })?.kind
}

test.each<[string, string, Partial<Approval>, string | undefined]>([
  ['the same question', 'go', {}, 'approved'],
  ['other evidence', 'go', { message: 'Go? The leader is m2.' }, 'approved'],
  ['other figures under the same code', 'go', { consequences: [{ ...slow, text: 'takes 6 s' }] }, 'approved'],
  ['a new note', 'go', { consequences: [restart, { kind: 'note', text: 'new' }] }, 'approved'],
  [
    'other words without a code',
    'go',
    { consequences: [{ ...restart, text: 'restart 5 members' }] },
    'changed',
  ],
  ['a new warning', 'go', { consequences: [{ ...slow, code: 'full' }] }, 'changed'],
  ['another message without consequences', 'go', { consequences: [], message: 'Stop?' }, 'changed'],
  ['a greater impact', 'go', harm('outage'), 'changed'],
  ['more approvers', 'go', { people: 2 }, 'changed'],
  ['a role that the approver lacks', 'go', { by: ['lead'] }, 'changed'],
  ['another step of the runbook', 'other', {}, undefined],
  ['an impact that the policy asks about', 'restart', harm('change'), 'approved'],
  ['a greater one', 'restart', harm('outage'), undefined],
  ['a data loss', 'go', harm('data-loss'), undefined],
  ['a loss among the consequences', 'go', { consequences: [{ ...slow, kind: 'loss' }] }, undefined],
  ['an override', 'restart', { overrides: 'health' }, undefined],
  ['manual work', 'go', { manual: true }, undefined],
  ['a value', 'go', { answer: { type: 'string' } as never }, undefined],
])('%s', (_what, step, asked, kind) => {
  expect(answer(step, asked)).toBe(kind)
})

test('an approval is used once, and never in a rollback', () => {
  expect(answer('go', {}, ['step go'])).toBeUndefined()
  expect(answer('restart', {}, ['impact disruption'])).toBeUndefined()
  expect(answer('go', {}, [], true)).toBeUndefined()
})
