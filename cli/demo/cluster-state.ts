import type { KeySpaceHash, LabMemberStatus } from '../../lab/etcd-client.ts'

/** The state of the cluster, with each member queried separately. */
export interface DemoClusterState {
  /** The key count reported by the member being moved. */
  readonly keys: number
  /** The status of the member being moved. */
  readonly member: LabMemberStatus
  /** Each member's hash of all keys, by endpoint. */
  readonly hashes: Readonly<Record<string, KeySpaceHash>>
  /** Each member's hash of the data from before the move, by endpoint. */
  readonly hashesThen: Readonly<Record<string, KeySpaceHash>>
}

/** Returns true if all hashes cover the same revisions and are equal. */
export function allEqual(...groups: readonly DemoClusterState['hashes'][]): boolean {
  const hashes = groups.flatMap((group) => Object.values(group))
  const values = hashes.map(({ hash, revision, compactRevision }) => `${hash} ${revision} ${compactRevision}`)
  return values.length > 0 && new Set(values).size === 1
}

/** Returns the hash as eight hex digits. Different hashes are joined with `≠`. */
export function hashText(hashes: Readonly<Record<string, KeySpaceHash>>): string {
  const values = new Set(Object.values(hashes).map(({ hash }) => (hash >>> 0).toString(16).padStart(8, '0')))
  return [...values].join(' ≠ ')
}
