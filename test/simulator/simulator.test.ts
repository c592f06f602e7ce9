import { beforeAll, expect, test } from '@jest/globals'
import { knownDefects, lastFixedSeed, seedsOfFixes } from './expected.ts'
import { seedsFrom, simulate } from './launch.mjs'
import { type Outcome, unexpectedIn } from './series.ts'

const told = [15, 182, 352]
let outcome: Outcome

beforeAll(async () => {
  outcome = await simulate({ seeds: seedsFrom(1, lastFixedSeed) })
})

test('1,000 stories break no rule, other than by known defects', () => {
  expect(unexpectedIn(outcome)).toBe('')
  expect(outcome.played).toBe(1000)
})

test('the stories that found defects break no rule any more, other than by known defects', async () => {
  expect(unexpectedIn(await simulate({ seeds: seedsOfFixes }))).toBe('')
})

test.each(knownDefects)('a known defect still shows in all its fixed seeds: $says', ({ says, seeds }) => {
  const showing = outcome.failures.flatMap((one) => (one.expected === says ? one.seeds : []))
  expect(new Set(showing)).toEqual(new Set(seeds.filter((seed) => seed <= lastFixedSeed)))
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

test('a failure replays from its seed alone, and shrinks', async () => {
  const again = await simulate({ seeds: told.toReversed(), tells: true })
  const pairs = ({ failures }: Outcome) =>
    failures.flatMap(({ signature, seeds }) =>
      seeds.filter((seed) => told.includes(seed)).map((seed) => `${seed} ${signature}`),
    )
  expect(pairs(again).toSorted()).toEqual(pairs(outcome).toSorted())
  expect(again.failures.find(({ signature }) => signature.includes('no-manifest'))?.lines).toEqual([
    expect.stringMatching(/^Members: 3, .* Spares: 0\./),
    expect.stringMatching(/^The operator runs etcd-restore-over /),
    expect.stringMatching(/^ {2}It asks: /),
    expect.stringMatching(/^The judge: .* A manifest lies beside it\.$/),
  ])
})
