import { expect, test } from '@jest/globals'
import { fc } from '../../test/support/properties.ts'
import { covers, type Harm, harmIn, harmKinds, harmText } from './harm.ts'

const loss: Harm = { cluster: 'prod', kind: 'data-loss', source: 'h1', revision: 100, knownRevision: 120 }

test.each<[string, Partial<Record<keyof Harm, unknown>>, boolean]>([
  ['the same loss', {}, true],
  ['an outage', { kind: 'outage' }, true],
  ['a snapshot on that host', { source: 'h1:/var/lib/copy.db' }, true],
  ['a smaller loss', { revision: 110, knownRevision: 115 }, true],
  ['another cluster', { cluster: 'staging' }, false],
  ['another host', { source: 'h10' }, false],
  ['an unknown source', { source: '' }, false],
  ['older data', { revision: 99 }, false],
  ['an unknown revision', { revision: -1 }, false],
  ['writes that came later', { knownRevision: 121 }, false],
  ['an unknown number of later writes', { knownRevision: -1 }, false],
])('an approval of a bounded loss covers %s: %j, %s', (_what, other, expected) => {
  expect(covers(loss, harmIn({ ...loss, ...other }) ?? loss)).toBe(expected)
})

test('the snapshot of a store without writes is the store that was approved', () => {
  expect(covers({ ...loss, revision: 1 }, { ...loss, revision: 0 })).toBe(true)
  expect(covers({ ...loss, revision: 2 }, { ...loss, revision: 0 })).toBe(false)
})

test('an approval of an outage does not cover data loss', () => {
  expect(covers({ cluster: 'prod', kind: 'outage' }, loss)).toBe(false)
})

const harm = fc
  .record({
    cluster: fc.constantFrom('a', 'b'),
    kind: fc.constantFrom(...harmKinds, 'data-loss', 'data-loss'),
    source: fc.constantFrom('', 'h1', 'h1:/a', 'h1:/b'),
    revision: fc.integer({ min: -1, max: 2 }),
    knownRevision: fc.integer({ min: -1, max: 2 }),
  })
  .map((fields) => harmIn(fields) ?? loss)

test('a chain of approvals never covers more than its first one', () => {
  fc.assert(
    fc.property(harm, harm, harm, (a, b, c) => {
      expect([covers(a, a), !covers(a, b) || !covers(b, c) || covers(a, c)]).toEqual([true, true])
    }),
    { numRuns: 5000 },
  )
})

test('a harm is described with its bounds', () => {
  expect(harmText(loss)).toBe(
    'data loss in prod (restored from h1, kept up to revision 100, newest revision 120)',
  )
  expect(harmText({ cluster: '', kind: 'disruption' })).toBe('a disruption of the hosts of this run')
})
