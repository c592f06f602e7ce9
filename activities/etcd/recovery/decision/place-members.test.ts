import { expect, test } from '@jest/globals'
import { placeMembers } from './plan.ts'

test.each<[string, readonly string[], readonly string[], readonly string[], readonly string[]]>([
  ['all answer', [], ['h4'], ['m1:h1', 'm2:h2', 'm3:h3'], []],
  ['one is dead, a spare takes its place', ['h2'], ['h4'], ['m1:h1', 'm2:h4', 'm3:h3'], []],
  ['a dead spare takes nobody’s place', ['h2', 'h4'], ['h4'], ['m1:h1', 'm3:h3'], ['m2']],
  ['all are dead and there is one spare', ['h1', 'h2', 'h3'], ['h4'], ['m1:h4'], ['m2', 'm3']],
])('seats: %s', (_what, unreachable, spares, expected, left) => {
  const planned = placeMembers({ members: { m1: 'h1', m2: 'h2', m3: 'h3' }, spares }, unreachable)
  expect(planned.seats.map(({ member, host: on }) => `${member}:${on}`)).toEqual(expected)
  expect(planned.left).toEqual(left)
})
