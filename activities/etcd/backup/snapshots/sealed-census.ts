import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { attempt } from '../../../common/failure.ts'
import { type LeaseCensus, leaseCensus } from '../../applications/leases/census.ts'
import { decryption, encryption } from './age.ts'
import type { BackupManifest } from './manifest.ts'
import type { Backups } from './store.ts'

/** A manifest must fit in 16 KiB, of which the settings can take half. */
const mostSealed = 5000

/** Returns the manifest's fields for a census. It names keys, so it is encrypted if the backup is. */
export async function sealCensus(
  cluster: Pick<Cluster, 'backup'>,
  leased: LeaseCensus | undefined,
): Promise<Pick<BackupManifest, 'leased' | 'sealedLeased'>> {
  const encrypt = encryption(cluster)
  if (!leased || !encrypt) return { leased }
  const sealed = await buffer(encrypt(Readable.from([Buffer.from(JSON.stringify(leased))])))
  const sealedLeased = sealed.toString('base64')
  return sealedLeased.length > mostSealed ? {} : { sealedLeased }
}

/** A recovery reports the census of the backup that it chooses, which is among the newest. */
const mostOpened = 10

/** Decrypts the censuses of the newest backups. Without the identity, they count as not taken. */
export async function withOpenedCensuses<Found extends Backups>(
  cluster: Pick<Cluster, 'name' | 'backup'>,
  found: Found,
): Promise<Found> {
  const backups = found.backups.map(async (backup, at) => {
    const { sealedLeased } = backup.manifest
    if (sealedLeased === undefined || at >= mostOpened) return backup
    const opened = await attempt(async () => {
      const decrypt = await decryption(cluster, 'The manifest')
      return buffer(decrypt(Readable.from([Buffer.from(sealedLeased, 'base64')])))
    })
    if ('why' in opened) return backup
    const leased = leaseCensus.safeParse(tryParseJson(opened.value.toString())).data
    return { ...backup, manifest: { ...backup.manifest, leased } }
  })
  return { ...found, backups: await Promise.all(backups) }
}
