import { expect, test } from '@jest/globals'
import { ask, program, uses, waitForWindow } from '../../test/replay/build.ts'
import { makePlan } from './planner.ts'

const planOf = (...steps: Parameters<typeof program>[1]) =>
  makePlan({
    program: program('p', steps),
    given: { inputs: {}, run: { id: 'p', runbook: 'p', startedAt: '2026-07-01T12:00:00.000Z' } },
    ports: {
      read: async () => ({ found: ['a', 'b'], none: [] }),
      preview: async () => ({ changes: [], complete: true }),
      report: () => undefined,
    },
  })

test('a question is planned with the values that a read finds, and its answer stays unknown', async () => {
  const { approvals, steps } = await planOf(
    uses('look', 'look'),
    ask('q', 'Which?', '${{ steps.look.found }}'),
    uses('use', 'look.more', { name: '${{ steps.q.answer }}' }),
  )
  expect(approvals).toMatchObject([{ message: 'Which?', allows: 'The answer must be one of "a", "b".' }])
  expect(steps.at(-1)).toMatchObject({ certainty: 'unknown', because: 'a question must be answered first' })
})

test('a question with nothing to choose refuses the plan', async () => {
  const { verdict } = await planOf(uses('look', 'look'), ask('q', 'Which?', '${{ steps.look.none }}'))
  expect(verdict).toMatchObject({ kind: 'refused', why: expect.stringContaining('nothing to choose') })
})

test.each([
  ['Sat 02:00-04:00', 'continue at 2026-07-04T00:00:00Z; the window closes at 2026-07-04T02:00:00Z'],
  ['09:00-17:00', 'continue immediately; the window closes at 2026-07-01T15:00:00Z'],
])('a wait for %s is planned with its time', async (window, said) => {
  const { steps } = await planOf(waitForWindow('w', window, 'Europe/Berlin'))
  expect(steps[0]?.said).toContain(said)
})
