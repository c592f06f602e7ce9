import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import {
  campaignSize,
  caseNamed,
  drawCase,
  entries,
  entriesOf,
  isPossible,
  mustEndWell,
  nameOf,
  selectCases,
  shrinkCase,
} from './draw.ts'
import { faults } from './faults.ts'
import { oddities } from './oddities.ts'
import { procedures } from './procedures.ts'

const campaignOf = (seed: number) => selectCases(`1-${campaignSize}`, seed).map(({ drawn }) => drawn)

test('the lists are long enough, their names are unique, and faults name runbooks that exist', () => {
  expect(oddities.length).toBeGreaterThanOrEqual(30)
  expect(faults.length).toBeGreaterThanOrEqual(15)
  expect(new Set(entries.map(({ name }) => name)).size).toBe(entries.length)
  const names = new Set(procedures.map(({ name }) => name))
  expect(faults.flatMap(({ curedBy = [] }) => curedBy).filter((name) => !names.has(name))).toEqual([])
})

test('a campaign has every entry and only possible cases, whatever the seed', () => {
  fc.assert(
    fc.property(fc.nat(), (seed) => {
      const cases = campaignOf(seed)
      const drawn = new Set(cases.flatMap(entriesOf))
      expect(entries.filter((entry) => !drawn.has(entry))).toEqual([])
      expect(cases.filter((each) => !isPossible(each))).toEqual([])
      expect(cases.filter(mustEndWell).length).toBeGreaterThan(campaignSize / 2)
    }),
    // The first draw with this seed has only 148 runs that must succeed.
    { numRuns: 4, examples: [[2_147_483_621]] },
  )
})

test('a seed and a number give one case, and so does its name', () => {
  expect(drawCase(7, 12)).toEqual(drawCase(7, 12))
  expect(nameOf(drawCase(8, 12))).not.toBe(nameOf(drawCase(7, 12)))
  for (const { drawn } of selectCases('1-40', 7)) expect(caseNamed(nameOf(drawn))).toEqual(drawn)
})

test.each([
  ['mount-pint', /No entry is named mount-pint/],
  ['size-1,size-2', /exclude each other/],
  ['size-1,member-stopped', /exclude each other/],
  ['pausing-members,host-off', /exclude each other/],
  ['move,replace', /more than one/],
  ['9-3', /is empty/],
])('the selection %s is refused', (text, message) => {
  expect(() => selectCases(text, 1)).toThrow(message)
})

test('a failed case keeps only the entries that make it fail', async () => {
  const drawn = caseNamed('mount-point,no-tls,size-5,damaged-log,move,pick=4')
  const smallest = await shrinkCase(drawn, async (smaller) => /mount-point.*move/.test(nameOf(smaller)))
  expect(nameOf(smallest)).toBe('mount-point,move,pick=4')
})
