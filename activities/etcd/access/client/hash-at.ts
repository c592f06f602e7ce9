import type { KeyspaceHash } from './answers.ts'
import type { CallOptions } from './channel.ts'
import type { EtcdEndpoint, ScanOptions } from './cluster.ts'
import { etcdErrorOf } from './errors.ts'

/** Returns true if a member reports that it has no history before a revision. Does not need quorum. */
export async function isCompactedTo(endpoint: EtcdEndpoint, revision: number, options: CallOptions) {
  if (revision < 2) return false
  const read = endpoint.key(Buffer.from('quorate'), revision - 1, { ...options, serializable: true })
  return (await etcdErrorOf(read))?.code === 'compacted'
}

/**
 * Returns the hash at a revision. At the compaction revision, etcd 3.4 refuses to hash, and later versions return a
 * hash from before the compaction until they restart. If nothing has been written since, as in a full database, this
 * asks for the current hash instead. Source: etcd 3.6, `hashStorage.HashByRev` in server/storage/mvcc/hash.go.
 */
export async function hashAt(
  endpoint: EtcdEndpoint,
  revision: number,
  options: ScanOptions,
): Promise<KeyspaceHash> {
  const isNewest = async () => (await endpoint.status(options)).revision === revision
  const asked = endpoint.hash(revision, options)
  const [isCompacted, failure] = await Promise.all([
    isCompactedTo(endpoint, revision, options),
    etcdErrorOf(asked),
  ])
  const isUnusable = failure
    ? failure.code === 'compacted'
    : isCompacted && (await asked).compactRevision < revision
  if (!isUnusable || !(await isNewest())) return asked
  const current = await endpoint.hash(0, options)
  return (await isNewest()) ? current : asked
}
