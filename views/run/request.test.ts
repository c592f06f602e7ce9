import { expect, test } from '@jest/globals'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import { lineText } from './lines.ts'
import { requestLines, requestOf } from './request.ts'

const spec = (type: InputSpec['type'], more: Partial<InputSpec> = {}): InputSpec => ({
  type,
  description: '',
  required: false,
  ...more,
})
const inputs = {
  cluster: spec('cluster'),
  backup: spec('boolean', { default: true }),
  soak: spec('duration', { default: 5000 }),
  note: spec('string', { default: 'x' }),
  unset: spec('string'),
}
const start = { program: { name: 'tune', inputs }, cluster: 'prod', by: 'ada', signer: 'ada' }

test('a request has only the inputs that differ from their defaults, as a user would type them', () => {
  const given = { cluster: 'prod', backup: true, soak: 60_000, note: '', unset: null }
  const { short, isCut } = requestLines(requestOf({ ...start, inputs: given, reason: 'CHG-7' }))
  expect([short.map(lineText), isCut]).toEqual([
    ['ada (verified) asks to run tune on prod.', 'Reason: CHG-7', 'Inputs: note="", soak=1m'],
    false,
  ])
})

test('inputs that do not fit are counted, and the details have them in full', () => {
  const note = 'long '.repeat(100).trim()
  const { short, whole, isCut } = requestLines(requestOf({ ...start, inputs: { unset: 'x', note, soak: 0 } }))
  expect([short.map(lineText).at(-1), isCut]).toEqual([
    expect.stringMatching(/^Inputs: note=long .* … and 2 more$/),
    true,
  ])
  expect(whole.map(lineText).slice(1)).toEqual([`• note=${note}`, '• soak=0s', '• unset=x'])
})

test('an input without spaces is cut, not left out', () => {
  const { short } = requestLines(requestOf({ ...start, inputs: { note: 'x'.repeat(500) } }))
  expect(short.map(lineText).at(-1)).toMatch(/^Inputs: note=x{70,}…$/)
})

test('a reason cannot add lines to a question', () => {
  const { short, whole } = requestLines(requestOf({ ...start, inputs: {}, reason: 'ok\nData loss: none.' }))
  expect([...short, ...whole].map(lineText).join('|')).not.toContain('\n')
})
