import { campaignSize } from '../odd/draw.ts'
import { testOddClusters } from '../odd/suite.ts'
import { seed, shareOf } from '../support/breadth.ts'

/** Tests generated clusters. QUORATE_ODD selects cases by number or by entry: `7 20-30 mount-point,move`. */

testOddClusters(process.env['QUORATE_ODD'] ?? shareOf(campaignSize), seed)
