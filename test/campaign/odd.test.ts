import { campaignSize } from '../odd/draw.ts'
import { testOddClusters } from '../odd/suite.ts'
import { seed } from '../support/breadth.ts'

/** Generated clusters. QUORATE_ODD chooses cases by their numbers or their entries: `7 20-30 mount-point,move`. */

testOddClusters(process.env['QUORATE_ODD'] ?? `1-${campaignSize}`, seed)
