import { expect, test } from '@jest/globals'
import { listed, nearest, suggest } from './near.ts'

const actions = ['etcd.inspect', 'etcd.health', 'service.stop', 'service.start']

test.each([
  ['a letter left out', 'etcd.helth', actions, 'etcd.health'],
  ['two letters swapped', 'etcd.haelth', actions, 'etcd.health'],
  ['a letter too many', 'etcd.inspectt', actions, 'etcd.inspect'],
  ['other case', 'ETCD.Inspect', actions, 'etcd.inspect'],
  ['a completely different name', 'dir.copy', actions, undefined],
  ['equally close to two', 'etcd-9', ['etcd-1', 'etcd-2'], undefined],
  ['closer to one than to another', 'memer-1', ['member-1', 'member-22'], 'member-1'],
  ['a short word, one letter off', 'iff', ['id', 'if'], 'if'],
  ['a short word, all different', 'xy', ['id', 'if'], undefined],
  ['a very long name', `${'a'.repeat(100_000)}b`, ['a'.repeat(100_001)], undefined],
  ['nothing to choose from', 'x', [], undefined],
])('%s', (_what, wanted, candidates, near) => {
  expect(nearest(wanted, candidates)).toBe(near)
})

test('without a close name the suggestion lists all names', () => {
  expect(suggest('zzz', ['one', 'two', 'three'])).toBe('Available: one, two and three.')
  expect(suggest('twoo', ['one', 'two'])).toBe('Did you mean "two"?')
  expect(suggest('zzz', [])).toBeUndefined()
})

test('two equally close names are both suggested, more are not', () => {
  expect(suggest('runn', ['run', 'runs', 'plan'])).toBe('Did you mean "run" or "runs"?')
  expect(suggest('etcd-9', ['etcd-1', 'etcd-2', 'etcd-3'])).toBe('Available: etcd-1, etcd-2 and etcd-3.')
  expect(listed(['a', 'b', 'c', 'd'], 2)).toBe('a, b and 2 more')
})
