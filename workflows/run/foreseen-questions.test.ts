import { expect, test } from '@jest/globals'
import type { Requirement } from '../../dsl/policy/rules.ts'
import type { Program } from '../../dsl/program/program.ts'
import type { PlannedApproval, PlannedStep } from '../contract/plan.ts'
import { foresee } from './foreseen-questions.ts'

type Planned = Partial<PlannedStep & PlannedApproval>

const restart: Planned = { kind: 'uses', effect: 'disrupt' }
const asks = (summary: string, more: Planned = {}): Planned => ({ kind: 'approve', summary, ...more })
const disruption = { harm: { cluster: 'demo', kind: 'disruption' } } as const
const second: readonly Requirement[] = [{ name: 'second', harm: 'disruption', people: 1 }]
const program = { steps: [], actions: {} } as unknown as Program
const ofPolicy = 'allow a disruption of demo'

test.each<[string, readonly Planned[], readonly Requirement[], string[], string[]]>([
  ['no question', [restart], [], [], []],
  ['a question before the changes', [asks('go'), restart], [], ['go'], []],
  ['a check of the result', [restart, asks('look')], [], [], ['look']],
  ['an impact after a change', [restart, asks('more', disruption)], [], ['more'], []],
  ['a question that may not come', [asks('go', { happens: 'perhaps' })], [], [], ['go']],
  ['a text that is not known yet', [asks('go', { message: 'Delete …?' })], [], [], ['go']],
  ['a data loss', [asks('lose', { harm: { cluster: 'demo', kind: 'data-loss' } })], [], [], ['lose']],
  ['overwritten keys', [asks('put', { consequences: [{ kind: 'loss', text: 'a' }] })], [], [], ['put']],
  [
    'manual work and a value',
    [asks('a', { kind: 'manual' }), asks('b', { kind: 'ask' })],
    [],
    [],
    ['a', 'b'],
  ],
  ['a rule of the policy', [restart], second, [ofPolicy], []],
  ['a rule that a question meets', [asks('go', disruption), restart], second, ['go'], []],
  ['a rule beside a plain question', [asks('go'), restart], second, ['go', ofPolicy], []],
  ['a rule for a step that is not needed', [{ ...restart, happens: 'no' }], second, [], []],
])('%s', (_what, planned, requirements, now, later) => {
  const steps = planned.map(
    (one, at) =>
      ({ step: `s${at}`, happens: 'yes', message: 'Go?', ...one }) as PlannedStep & PlannedApproval,
  )
  const approvals = steps.filter(({ kind }) => kind !== 'uses')
  const found = foresee(
    { steps, approvals, verdict: { kind: 'ready' }, cluster: 'demo' },
    { program, requirements },
  )
  expect([found.questions.map(({ summary }) => summary), found.later]).toEqual([now, later])
})
