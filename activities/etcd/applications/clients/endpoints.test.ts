import { expect, test } from '@jest/globals'
import { endpointConsequences } from './endpoints.ts'

test.each([
  [['a', 'b', 'c'], []],
  [['a', 'c'], ['endpoints']],
  [
    ['c', 'd'],
    ['no-endpoint-remains', 'endpoints'],
  ],
])('from a and b to %j', (after, codes) =>
  expect(endpointConsequences(['a', 'b'], after).map(({ code }) => code)).toEqual(codes),
)
