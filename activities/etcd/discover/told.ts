import type { Json } from '../../../dsl/util/json.ts'

/** A value for the inventory, and who told it: `the unit etcd.service`. */
export interface Told {
  /** The key of the inventory, such as `dataDir`. */
  readonly key: string
  readonly value: Json
  readonly from: string
}

/** Something that a person should know: what was seen, and what to do about it. */
export interface Remark {
  /** The host or cluster. */
  readonly where: string
  readonly seen: string
  readonly hint: string
}
