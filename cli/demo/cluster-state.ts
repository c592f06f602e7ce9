import type { KeySpaceHash, LabMemberStatus } from '../../lab/etcd-client.ts'

/** The state of the cluster. Each member was asked separately. */
export interface DemoClusterState {
  /** The number of keys, from the member that moves. */
  readonly keys: number
  /** The status of the member that moves. */
  readonly member: LabMemberStatus
  /** Each member's hash of all keys, by endpoint. */
  readonly hashes: Readonly<Record<string, KeySpaceHash>>
  /** Each member's hash of the data from before the move, by endpoint. */
  readonly hashesThen: Readonly<Record<string, KeySpaceHash>>
}

/** Returns true if all hashes are of the same data and have the same value. */
export function allEqual(hashes: Readonly<Record<string, KeySpaceHash>>): boolean {
  const values = Object.values(hashes).map(
    ({ hash, revision, compactRevision }) => `${hash} ${revision} ${compactRevision}`,
  )
  return values.length > 0 && new Set(values).size === 1
}

/** Returns the hash as eight hex digits. Different hashes are joined with `≠`. */
export function hashText(hashes: Readonly<Record<string, KeySpaceHash>>): string {
  const values = new Set(Object.values(hashes).map(({ hash }) => (hash >>> 0).toString(16).padStart(8, '0')))
  return [...values].join(' ≠ ')
}
