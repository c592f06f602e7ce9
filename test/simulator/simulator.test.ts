import { expect, test } from '@jest/globals'
import { pastDefects, seedsFrom, simulate } from './launch.mjs'
import { seedsOfFixes } from './seeds.ts'
import { firstSeedByHand } from './story/draw.ts'
import { inCampaign } from '../support/breadth.ts'
import { failuresOf } from './series.ts'

test('30 stories with changes by hand break no rule', async () => {
  expect(failuresOf(await simulate({ seeds: seedsFrom(firstSeedByHand, 30) }))).toBe('')
})

test('the stories that found defects break no rule any more', async () => {
  const seeds = seedsOfFixes.filter((_, at) => inCampaign || at % 4 === 0)
  expect(failuresOf(await simulate({ seeds }))).toBe('')
})

test.each(pastDefects.filter(({ name }) => name === 'claims-old-data-is-kept'))(
  'a defect that is put back fails its seed, and the story shrinks',
  async ({ seed, patches, breaks }) => {
    const { failures, told } = await simulate({ seeds: [seed], patches, tells: true })
    const { lines = [] } = failures.find(({ signature }) => signature === breaks) ?? {}
    expect(lines.at(-1)).toMatch(/^The judge: .* There is no such data\.$/)
    expect(lines.length).toBeLessThan(told[0]?.lines.length ?? 0)
  },
)
