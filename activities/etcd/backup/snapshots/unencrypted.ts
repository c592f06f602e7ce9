import type { StoreDestination } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { writableDestinations } from './destinations.ts'
import type { DestinationContext } from './files.ts'
import { type Backups, findBackups } from './store.ts'

/** Returns the writable buckets that have neither `recipients` nor `unencrypted: true`. */
export const undeclaredBuckets = (cluster: Pick<Cluster, 'backup'>) =>
  cluster.backup?.recipients.length
    ? []
    : writableDestinations(cluster).flatMap(({ host, directory, s3, unencrypted }) =>
        s3 && host !== undefined && !unencrypted ? { host, directory } : [],
      )

/**
 * Sorts the undeclared buckets. Nothing is uploaded to those that are `withheld`, which the cluster has never used. A
 * bucket that could not be listed is in neither list.
 */
export function unencryptedBuckets(
  cluster: Pick<Cluster, 'backup'>,
  { backups, timelines, silent }: Pick<Backups, 'backups' | 'timelines' | 'silent'>,
): { withheld: string[]; inUse: string[] } {
  const used = new Set([...backups, ...timelines].map(({ host }) => host))
  const names = undeclaredBuckets(cluster).map(({ host }) => host)
  return {
    withheld: names.filter((name) => !used.has(name) && !silent.includes(name)),
    inUse: names.filter((name) => used.has(name)),
  }
}

export const encryptionAdvice =
  'Set backup.recipients in the inventory, or `unencrypted: true` next to `s3`. See "Encrypt backups in a bucket" in CHANGELOG.md.'

/** Returns why nothing may be uploaded to a destination, or "". Lists it only if it is an undeclared bucket. */
export async function whyWithheld(
  context: DestinationContext,
  cluster: Pick<Cluster, 'name' | 'backup'>,
  { host }: Pick<StoreDestination, 'host'>,
): Promise<string> {
  const bucket = undeclaredBuckets(cluster).find((one) => one.host === host)
  if (bucket === undefined) return ''
  const found = await findBackups(context, cluster.name, [bucket])
  if (unencryptedBuckets(cluster, found).inUse.includes(bucket.host)) return ''
  if (found.silent.length > 0) return found.unknown.join(' ')
  return `Nothing is uploaded to ${bucket.host}, because it would not be encrypted. ${encryptionAdvice}`
}

/** Returns the destinations that a backup may be written to, and a sentence for each one that is withheld. */
export async function findPermittedDestinations(context: DestinationContext, cluster: Cluster) {
  const all = writableDestinations(cluster)
  const whys = await Promise.all(all.map((place) => whyWithheld(context, cluster, place)))
  return { places: all.filter((_, at) => whys[at] === ''), withheld: whys.filter(Boolean) }
}
