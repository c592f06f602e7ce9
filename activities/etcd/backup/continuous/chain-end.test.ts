import { expect, test } from '@jest/globals'
import { chainAt } from './chain.ts'
import { findLagging } from './chain-end.ts'
import { encodeSegment, noMark } from './piece.ts'
import type { Untyped } from '../../../../test/support/untyped.ts'

test.each([
  [1000, 0],
  [60_000, 0],
  [75_000, 1],
])('a backup that was complete %i ms ago lags in %i destinations', async (ageMs, expected) => {
  const place = { host: '@offsite', directory: '' }
  const { directory } = chainAt(place, 'demo', { clusterId: 'c1', startMs: 1e12, from: 5 })
  const { name } = await encodeSegment(
    { last: 5, wholeMs: Date.now() - ageMs, mark: noMark },
    { revisions: [], leases: {} },
    undefined,
  )
  async function* list(path: string) {
    yield path === directory ? name : directory.split('/')[1]
  }
  const cluster = { name: 'demo', backup: { places: [place], continuous: { storeEveryMs: 1000 } } }
  const scope: Untyped = { cluster, context: { bucket: () => ({ list }) } }
  const found = { backups: [], timelines: [], unknown: [], silent: [] }
  expect((await findLagging(scope, found, 'c1')).lagging).toHaveLength(expected)
  expect((await findLagging(scope, found, 'c2')).lagging).toEqual([{ destination: '@offsite', until: '' }])
})
