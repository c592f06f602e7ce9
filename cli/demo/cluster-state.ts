import type { KeySpaceHash } from '../../lab/etcd-client.ts'
import type { lookAt } from './measure.ts'

/** The state of the cluster, with each member queried separately. */
export type DemoClusterState = Awaited<ReturnType<typeof lookAt>>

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
