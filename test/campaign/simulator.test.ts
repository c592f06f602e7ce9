import { expect, test } from '@jest/globals'
import { pastDefects, seedsFrom, simulate } from '../simulator/launch.mjs'
import { lastFixedSeed } from '../simulator/seeds.ts'
import { failuresOf } from '../simulator/series.ts'
import { firstSeedByHand } from '../simulator/story/draw.ts'
import { shareOf } from '../support/breadth.ts'

test.each(shareOf(20).split(' ').map(Number))(
  'thousand %i after the fixed seeds breaks no rule',
  async (thousand) => {
    const seeds = seedsFrom(lastFixedSeed + 1000 * (thousand - 1) + 1, 1000)
    expect(failuresOf(await simulate({ seeds }))).toBe('')
  },
  1_800_000,
)

test.each(shareOf(4).split(' ').filter(Boolean).map(Number))(
  'thousand %i with changes by hand breaks no rule',
  async (thousand) => {
    const seeds = seedsFrom(firstSeedByHand + 1000 * (thousand - 1), 1000)
    expect(failuresOf(await simulate({ seeds }))).toBe('')
  },
  1_800_000,
)

test('no past defect shows', async () => {
  expect(failuresOf(await simulate({ seeds: pastDefects.map(({ seed }) => seed) }))).toBe('')
})

test.each(pastDefects)('seed $seed finds $name if it is put back', async ({ patches, seed, breaks }) => {
  const { failures } = await simulate({ seeds: [seed], patches }, { shrinks: false })
  expect(failures.map(({ signature }) => signature)).toContain(breaks)
})
