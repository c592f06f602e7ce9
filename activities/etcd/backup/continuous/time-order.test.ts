import { expect, test } from '@jest/globals'
import { chooseClock } from '../snapshots/clock.ts'
import { ambiguousSpans } from './time-order.ts'

test.each<[string, number[], number[][]]>([
  ['in order', [10, 20, 20, 30], []],
  ['within the tolerance', [10, 20, 19, 30], []],
  ['ahead for a while', [10, 20, 500, 40, 50, 600], [[20, 600]]],
  ['ahead, and not caught up with yet', [10, 20, 500, 40], [[20, Infinity]]],
  ['behind for a while', [10, 20, 30, 15, 50], [[10, 50]]],
  ['in the future', [10, 20, 5000, 40, 50], [[20, 40]]],
])('labels that are %s', (_what, seconds, expected) => {
  const labels = seconds.map((one, position) => ({ position, ms: one * 1000 }))
  expect(
    ambiguousSpans(labels, 1_000_000).map(({ fromMs, untilMs }) => [fromMs / 1000, untilMs / 1000]),
  ).toEqual(expected)
})

const trusted = { offsetMs: 0, isDoubted: false }

test.each<[string, number, number[], typeof trusted | undefined, [number, boolean]]>([
  ['all agree', 0, [0, 0, 0], undefined, [0, false]],
  ['one member is wrong', 0, [0, 9000, 0], undefined, [0, false]],
  ['the worker differs from the start', 9000, [0, 0, 0], undefined, [0, true]],
  ['the worker jumps', 9000, [0, 0, 0], trusted, [0, false]],
  ['the members jump', 0, [9000, 9000, 9000], trusted, [9000, true]],
  ['the worker wakes from a suspension', 9000, [9000, 9000, 9000], trusted, [9000, false]],
  ['the worker jumps, and no member tells the time', 9000, [], trusted, [0, true]],
  ['no member has ever told the time', 9000, [], undefined, [9000, false]],
])('the clock when %s', (_what, ownMs, members, former, [offsetMs, isDoubted]) => {
  const readings = members.map((ms) => ({ leastMs: ms - 500, mostMs: ms + 500 }))
  expect(chooseClock(ownMs, readings, former)).toEqual({ offsetMs, isDoubted })
})
