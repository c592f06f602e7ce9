import { testOddClusters } from './suite.ts'
import { sampled } from '../support/breadth.ts'

/** A small sample of the generated clusters. The campaign tests 300. */

testOddClusters(
  sampled(['force-new-cluster-left', 'mount-point,firewall-drops,chatty-login,move']).join(' '),
  1,
)
