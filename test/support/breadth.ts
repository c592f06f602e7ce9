import { test } from '@jest/globals'

/** True in `npm run campaign`, which runs every test; CI runs samples of the long tables. */
export const inCampaign = process.env['QUORATE_CAMPAIGN'] === '1'

/** Seed of all random choices: fixed in CI, new for each campaign. */
export const seed = Number(process.env['QUORATE_SEED'] ?? 1)

/** Returns all rows of a test table in a campaign, and the first `count` in CI. */
export const sampled = <const Row>(rows: readonly Row[], count = 1): readonly Row[] =>
  inCampaign ? rows : rows.slice(0, count)

const nothing = (): void => undefined

/** Registers a test that only the campaign runs. */
export const campaignTest: ((...args: Parameters<typeof test>) => void) & Pick<typeof test, 'each'> =
  inCampaign ? test : Object.assign(() => undefined, { each: () => nothing })
