import { expect, test } from '@jest/globals'
import fc from 'fast-check'
import type { UpcomingChange } from '../../../workflows/contract/preflight.ts'
import { catalogue } from '../../catalogue.ts'
import { checkableNow, earlierChanges, isTouchedBy } from './preflight-order.ts'

const host = fc.constantFrom('h1', 'h2', 'h3', '')
const changes = fc.array(
  fc
    .record({
      action: fc.constantFrom(
        'service.start',
        'service.stop',
        'service.enable',
        'dir.copy',
        'host.run.change',
      ),
      with: fc.record(
        { host, from: host, to: host, hosts: fc.array(host, { maxLength: 2 }) },
        { requiredKeys: [] },
      ),
      unknown: fc.subarray(['host', 'to', 'from'], { maxLength: 1 }),
    })
    .map((change): UpcomingChange => ({ ...change, step: '', summary: '', quorum: 'kept', optional: false })),
)

test('the first change of each action on each host decides as all earlier changes do', () => {
  fc.assert(
    fc.property(changes, (all) => {
      const earlier = earlierChanges(all)
      const verdicts = (before: (index: number) => readonly UpcomingChange[]) =>
        all.map((one, index) => [
          checkableNow(one, before(index), catalogue),
          isTouchedBy(before(index), one),
        ])
      expect(verdicts(earlier)).toEqual(verdicts((index) => all.slice(0, index)))
    }),
  )
})
