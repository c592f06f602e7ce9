import { expect, test } from '@jest/globals'
import { knownDefects } from '../simulator/expected.ts'
import { pastDefects, seedsFrom, simulate } from '../simulator/launch.mjs'
import { unexpectedIn } from '../simulator/series.ts'
import { shareOf } from '../support/breadth.ts'

test.each(shareOf(20).split(' ').map(Number))(
  'thousand %i after the fixed seeds breaks no rule, other than by known defects',
  async (thousand) => {
    expect(unexpectedIn(await simulate({ seeds: seedsFrom(1000 * thousand + 1, 1000) }))).toBe('')
  },
  1_800_000,
)

test('each known defect still shows, and no past defect does', async () => {
  const examples = [
    ...knownDefects.flatMap(({ seeds }) => seeds.slice(0, 1)),
    ...pastDefects.map(({ seed }) => seed),
  ]
  const outcome = await simulate({ seeds: [...new Set(examples)] })
  const showing = new Set(outcome.failures.map(({ expected }) => expected))
  expect(knownDefects.filter(({ says }) => !showing.has(says))).toEqual([])
  expect(unexpectedIn(outcome)).toBe('')
})

test.each(pastDefects)('seed $seed finds $name if it is put back', async ({ patches, seed, breaks }) => {
  const { failures } = await simulate({ seeds: [seed], patches }, { shrinks: false })
  expect(failures.filter(({ expected }) => !expected).map(({ signature }) => signature)).toContain(breaks)
})
