import { expect, test } from '@jest/globals'
import type { EvidenceEntry } from '../../workflows/contract/evidence-entry.ts'
import type { Waiting } from '../../workflows/contract/ports.ts'
import { type LaterDecision, repetitionOf } from './first-decision.ts'

const at = '2027-01-10T04:00:05.000Z'
const asked = (ask: number): EvidenceEntry => ({
  ...{ number: 0, at, kind: 'asked', ask, step: `s${ask}`, summary: `step ${ask}` },
  ...{ what: 'approval', message: '', offers: [] },
})
const approved: EvidenceEntry = {
  ...{ number: 0, at, kind: 'decision', decision: 'approve', outcome: 'accepted' },
  ...{ by: 'ada', door: 'cli', comment: '', update: '', ask: 1, step: 's1' },
}
const question = (ask: number): Waiting => ({
  ask,
  failure: { kind: 'failed', message: '', step: `s${ask}`, summary: `step ${ask}` },
  ...{ offers: [], withheld: {}, sinceMs: 0, rollingBack: false, takesBack: [] },
})

const outcomeOf = (sent: Partial<LaterDecision>, waiting?: Waiting, entries = [asked(1), approved]) => {
  const all = [...entries, ...(waiting?.ask === 2 ? [asked(2)] : [])]
  const found = repetitionOf(all, { decision: 'approve', by: 'ada@desk', comment: '', ...sent }, waiting)
  return found === undefined ? 'new' : found.isSame ? 'same' : 'refused'
}

test.each<[string, Partial<LaterDecision>, Waiting | undefined, string]>([
  ['the same, while the run goes on', {}, undefined, 'same'],
  ['the same, for its question', { ask: 1 }, question(2), 'same'],
  ['another person', { ask: 1, by: 'bob' }, question(2), 'refused'],
  ['another answer', { ask: 1, decision: 'reject' }, undefined, 'refused'],
  ['the same without a number, at the next question', {}, question(2), 'refused'],
  ['the number of the next question', { ask: 2 }, question(2), 'new'],
  ['the step of the next question', { step: 's2' }, question(2), 'new'],
  ['another comment at the next question', { comment: 'this too' }, question(2), 'new'],
  ['another person at the next question', { by: 'bob' }, question(2), 'new'],
  ['a question that was never asked', { ask: 7 }, question(2), 'new'],
  ['a pause', { decision: 'pause' }, undefined, 'new'],
])('after an approval, %s', (_, sent, waiting, expected) => expect(outcomeOf(sent, waiting)).toBe(expected))

test('an approval that has expired is not reported as the answer', () => {
  const expired: EvidenceEntry = { number: 0, at, kind: 'expired', ask: 1, message: '' }
  expect(outcomeOf({ ask: 1 }, question(2), [asked(1), approved, expired])).toBe('new')
})

test('the report says who decided what, and when', () => {
  const sent = { decision: 'reject', by: 'bob', comment: '', ask: 1 } as const
  expect(repetitionOf([asked(1), approved, asked(2)], sent, question(2))).toEqual({
    first: { decision: 'approve', by: 'ada', at, comment: '', step: 's1', ask: 1 },
    isSame: false,
    message:
      'Question 1 ("step 1") was already answered: approve, by ada at 2027-01-10 04:00:05 UTC. Nothing was changed. The run is now asking question 2 ("step 2").',
  })
})
