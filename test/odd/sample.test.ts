import { testOddClusters } from './suite.ts'

/** A handful of the generated clusters. The campaign draws 300. */

testOddClusters(['mount-point,firewall-drops,chatty-login,move', 'force-new-cluster-left'].join(' '), 1)
