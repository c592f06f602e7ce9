import { expect, test } from '@jest/globals'
import { judgeQuotas, type Room } from './quota.ts'

const GiB = 2 ** 30

const room = (
  member: string,
  more: Partial<Record<'sizeGiB' | 'inUseGiB' | 'quotaGiB' | 'freeGiB', number>> = {},
): Room => {
  const { sizeGiB = 1, inUseGiB = 0.5, quotaGiB = 2, freeGiB } = more
  return {
    member,
    host: `host of ${member}`,
    sizeBytes: sizeGiB * GiB,
    inUseBytes: inUseGiB * GiB,
    quotaBytes: quotaGiB * GiB,
    ...(freeGiB !== undefined && { freeBytes: freeGiB * GiB }),
  }
}

test.each<[string, readonly Room[], readonly object[]]>([
  ['room enough', [room('a'), room('b'), room('c')], []],
  ['nothing is known', [room('a', { quotaGiB: 0, inUseGiB: 9 })], []],
  [
    'an unknown quota that may be near',
    [room('a', { quotaGiB: 0, sizeGiB: 1.7 })],
    [{ code: 'quota-unknown' }],
  ],
  ['quotas that differ', [room('a'), room('b', { quotaGiB: 4 })], [{ code: 'quotas-differ' }]],
  [
    'present keys take most of it',
    [room('a', { sizeGiB: 1.8, inUseGiB: 1.5 }), room('b')],
    [tooSmall(4 * GiB)],
  ],
  ['much of it is not in use: defragmenting is for that', [room('a', { sizeGiB: 1.9 })], []],
  [
    'never more than 8 GiB is advised',
    [room('a', { quotaGiB: 6, inUseGiB: 5, sizeGiB: 5 })],
    [tooSmall(8 * GiB)],
  ],
  [
    'at 8 GiB the data is too large',
    [room('a', { quotaGiB: 8, inUseGiB: 7, sizeGiB: 7 })],
    [{ remedies: [] }],
  ],
  ['a disk with room for all of the quota', [room('a', { freeGiB: 1 })], []],
  [
    'a disk that is full first',
    [room('a', { freeGiB: 0.5 })],
    [{ code: 'quota-exceeds-disk', evidence: { growthBytes: GiB } }],
  ],
])('%s', (_situation, rooms, expected) => expect(judgeQuotas(rooms)).toMatchObject(expected))

function tooSmall(bytes: number) {
  return { code: 'quota-too-small', remedies: [{ inputs: { settings: `quota-backend-bytes=${bytes}` } }] }
}
