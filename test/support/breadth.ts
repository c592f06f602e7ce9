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

const [share = 0, shares = 1] = process.env['QUORATE_SHARE']?.split('/').map(Number) ?? []

/** True if this round of the campaign runs the case with this number, from a matrix that is too large for one round. */
export const isInShare = (number: number): boolean => number % shares === share

/** Returns this round's numbers from 1 to `count`, separated by spaces. */
export const shareOf = (count: number): string =>
  Array.from({ length: count }, (_, at) => at + 1)
    .filter(isInShare)
    .join(' ')
