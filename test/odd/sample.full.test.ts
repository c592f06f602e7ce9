import { testOddClusters } from './suite.ts'
import { sampled } from '../support/breadth.ts'

/** A handful of the generated clusters. The campaign draws 300. */

testOddClusters(
  sampled(['force-new-cluster-left', 'mount-point,firewall-drops,chatty-login,move']).join(' '),
  1,
)
