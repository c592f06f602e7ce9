import { expect, test } from '@jest/globals'
import type { Consequence } from '../../dsl/program/consequence.ts'
import type { Approval, Waiting } from '../../workflows/contract/ports.ts'
import { longForm, shortForm } from './consequences.ts'
import { type Line, lineText } from './lines.ts'
import { questionView } from './question.ts'

const asking = (approval: Partial<Approval>): Waiting => ({
  failure: { step: 'ask', summary: 'recover demo', kind: 'refused', message: '' },
  offers: [approval.manual ? 'confirm' : 'approve', 'reject', 'rollback', 'abort'],
  withheld: { skip: 'nothing has failed' },
  sinceMs: 0,
  rollingBack: false,
  takesBack: ['stage the data'],
  approval: { message: 'Go?', markdown: '', ...approval },
})

test.each<[Partial<Approval>, string[]]>([
  [{}, ['approve', 'reject']],
  [{ manual: true }, ['confirm', 'reject']],
  [{ window: { hosts: [], isPause: false } }, ['reject']],
])('a question offers its own answers and no others: %j', (approval, kinds) => {
  const { choices, terms } = questionView(asking(approval))
  expect([choices.map(({ kind }) => kind), terms]).toEqual([kinds, []])
})

function tonesFor(consequences: readonly Consequence[]) {
  const [brief, message] = [shortForm(consequences).join('  \n'), longForm(consequences).join('\n')]
  const { lead, evidence } = questionView(asking({ consequences, brief, message }))
  const tones = (lines: readonly Line[]) =>
    lines.flatMap((line) => (line.tone ? `${line.tone} ${lineText(line)}` : []))
  return [tones(lead), tones(evidence)]
}

test('losses and warnings stand out by their kind, in both forms', () => {
  expect(
    tonesFor([
      { kind: 'problem', text: 'Data loss: only in these words.' },
      { kind: 'loss', text: 'all writes after revision 7.', brief: 'some writes.' },
      { kind: 'warning', text: 'it is old.' },
    ]),
  ).toEqual([
    ['warn WARNING: it is old.', 'bad Data loss: some writes.'],
    ['warn WARNING: it is old.', 'bad Data loss: all writes after revision 7.'],
  ])
})

test('a line that says that nothing is lost does not look like a loss', () => {
  expect(tonesFor([{ kind: 'loss', text: 'none.', none: true }])).toEqual([[], []])
})
