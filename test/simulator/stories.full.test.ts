import { beforeAll, expect, test } from '@jest/globals'
import { seedsFrom, simulate } from './launch.mjs'
import { lastFixedSeed } from './seeds.ts'
import { type Outcome, failuresOf } from './series.ts'

let outcome: Outcome

beforeAll(async () => {
  outcome = await simulate({ seeds: seedsFrom(1, lastFixedSeed) })
})

test('220 stories break no rule', () => {
  expect(failuresOf(outcome)).toBe('')
  expect(outcome.played).toBe(220)
})

test('the stories reach every source, every kind of claim and the main procedures', () => {
  const { sources = {}, claims = {}, runbooks = {} } = outcome.reached
  expect(Object.entries({ ...sources, ...claims }).filter(([, count]) => count === 0)).toEqual([])
  expect(Object.keys(runbooks).filter((name) => runbooks[name])).toEqual(
    expect.arrayContaining([
      'etcd-migrate-node',
      'etcd-replace-member',
      'etcd-rolling-upgrade',
      'etcd-recover',
    ]),
  )
})
