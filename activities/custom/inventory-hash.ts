import { createHash } from 'node:crypto'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { asJson } from '../common/as-json.ts'

/** Returns the hex-encoded SHA-256 hash of the cluster's inventory entry. */
export const inventoryHash = (cluster: Cluster): string =>
  createHash('sha256')
    .update(canonicalText(asJson(cluster)))
    .digest('hex')
