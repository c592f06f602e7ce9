import { expect, test } from '@jest/globals'
import { timelineLines } from './timelines.ts'

const at = (minute: number) => new Date(Date.UTC(2027, 2, 1, 2, minute)).toISOString()
const range = (from: number, until = from) => ({ from: at(from), until: at(until) })

test('ranges, gaps, snapshots and branches share one axis', () => {
  const lines = timelineLines('demo', [
    { id: 'a1', members: [], state: 'earlier', restore: null, ranges: [range(0, 9), range(15, 39)] },
    {
      id: 'b2',
      members: [],
      state: 'current',
      restore: { at: at(40), parent: 'a1', revision: 7 },
      ranges: [range(45, 59)],
    },
    { id: 'c3', members: ['m1'], state: 'other', restore: null, ranges: [range(5), range(20)] },
  ])
  expect(lines.filter((line) => line.includes('|'))).toEqual([
    '  |==========.....=========================                    | a1',
    '  |                                        +    ===============| b2',
    '  |     o              o                                       | c3 (m1)',
  ])
  expect(lines).toContain(`    current; restored at ${at(40)} from a1 at revision 7`)
  expect(lines).toContain(`    ${at(15)} to ${at(39)}`)
})

test('a gap of a minute in a week shows', () => {
  const ranges = [range(0, 5000), range(5001, 10_080)]
  expect(
    timelineLines('demo', [{ id: 'a1', members: [], state: 'current', restore: null, ranges }])[2],
  ).toMatch(/=\.=/)
})

test('nothing is drawn without a backup', () => {
  expect(
    timelineLines('demo', [{ id: 'a1', members: [], state: 'current', restore: null, ranges: [] }]),
  ).toEqual([])
})
