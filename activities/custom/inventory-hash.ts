import { createHash } from 'node:crypto'
import type { Cluster } from '../../dsl/inventory/inventory.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import { asJson } from '../common/as-json.ts'

/** Returns the sha256 of the cluster's part of the inventory, in hex. */
export const inventoryHash = (cluster: Cluster): string =>
  createHash('sha256')
    .update(canonicalText(asJson(cluster)))
    .digest('hex')
