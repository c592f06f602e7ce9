import { expect, test } from '@jest/globals'
import { compileValid, runbook } from '../../test/support/samples/runbook.ts'
import { everyStep } from './every-step.ts'

test('steps are found inside every kind of step', () => {
  const called = runbook('  - { id: called, wait: 1s }').replace('some-book', 'other-book')
  const text = runbook(`  - id: stop
    uses: service.stop
    with: { cluster: '\${{ inputs.cluster }}', host: h1 }
    undo: [{ id: undone, wait: 1s }]
  - id: group
    steps: [{ id: loop, forEach: '[1]', as: n, steps: [{ id: looped, wait: 1s }] }]
    rescue: [{ id: rescued, wait: 1s }]
    always: [{ id: last, wait: 1s }]
  - { id: both, parallel: [{ id: left, wait: 1s }, { id: right, wait: 1s }] }
  - { id: other, call: other-book, with: { cluster: '\${{ inputs.cluster }}' } }`)
  const { steps } = compileValid(text, new Map([['other-book', { file: 'other.yaml', text: called }]]))
  const ids = everyStep(steps).map(({ id }) => id)
  expect(ids.join(' ')).toBe('stop undone group rescued last loop looped both left right other called')
})
