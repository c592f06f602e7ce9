import type { Json } from '../../../../dsl/util/json.ts'

/** An inventory value and its source, such as `the unit etcd.service`. */
export interface SourcedValue {
  /** The inventory key, such as `dataDir`. */
  readonly key: string
  readonly value: Json
  readonly from: string
}

/** A note for the user: what was observed and what to do about it. */
export interface Remark {
  /** The host or cluster. */
  readonly where: string
  readonly seen: string
  readonly hint: string
}
