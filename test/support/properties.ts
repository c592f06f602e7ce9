import * as fc from 'fast-check'
import { inCampaign, seed } from './breadth.ts'

fc.configureGlobal({ seed })

/** Returns the number of runs for a slow property test: `count` in a campaign, a third of that in CI. */
export const draws = (count: number): number => (inCampaign ? count : Math.ceil(count / 3))

export { fc }
