import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { attempt } from '../../../common/failure.ts'
import { type AuthState, authUsers } from '../../access/database/auth-state.ts'
import { type LeaseCensus, leaseCensus } from '../../applications/leases/census.ts'
import { decryption, encryption } from './age.ts'
import type { BackupManifest } from './manifest.ts'
import type { Backups } from './store.ts'

/** A manifest must fit in 16 KiB, of which the settings can take half. */
const [mostSealed, mostOfUsers] = [5000, 1500]

async function seal(encrypt: NonNullable<ReturnType<typeof encryption>>, value: object): Promise<string> {
  return (await buffer(encrypt(Readable.from([Buffer.from(JSON.stringify(value))])))).toString('base64')
}

/** Returns the manifest's fields for a census. It names keys, so it is encrypted if the backup is. */
export async function sealCensus(
  cluster: Pick<Cluster, 'backup'>,
  leased: LeaseCensus | undefined,
): Promise<Pick<BackupManifest, 'leased' | 'sealedLeased'>> {
  const encrypt = encryption(cluster)
  if (!leased || !encrypt) return { leased }
  const sealedLeased = await seal(encrypt, leased)
  return sealedLeased.length > mostSealed ? {} : { sealedLeased }
}

/** Returns the manifest's fields for authentication. The users are encrypted if the backup is, and left out if many. */
export async function sealAuth(
  cluster: Pick<Cluster, 'backup'>,
  auth: AuthState | undefined,
): Promise<Pick<BackupManifest, 'auth' | 'sealedUsers'>> {
  if (!auth) return {}
  const [{ users = [], ...nameless }, encrypt] = [auth, encryption(cluster)]
  if (users.length === 0) return { auth }
  // The manifest is stored with indentation.
  const stored = encrypt ? await seal(encrypt, users) : JSON.stringify(users, undefined, 4)
  if (Buffer.byteLength(stored) > mostOfUsers) return { auth: nameless }
  return encrypt ? { auth: nameless, sealedUsers: stored } : { auth }
}

/** A recovery reports the census of the backup that it chooses, which is among the newest. */
const mostOpened = 10

/** Decrypts the censuses and users of the newest backups. Without the identity, they count as unknown. */
export async function withOpenedCensuses<Found extends Backups>(
  cluster: Pick<Cluster, 'name' | 'backup'>,
  found: Found,
): Promise<Found> {
  const open = async (sealed: string | undefined) => {
    if (sealed === undefined) return undefined
    const opened = await attempt(async () => {
      const decrypt = await decryption(cluster, 'The manifest')
      return buffer(decrypt(Readable.from([Buffer.from(sealed, 'base64')])))
    })
    return 'why' in opened ? undefined : tryParseJson(opened.value.toString())
  }
  const backups = found.backups.map(async (backup, at) => {
    if (at >= mostOpened) return backup
    const { sealedLeased, sealedUsers, auth } = backup.manifest
    const leased = leaseCensus.safeParse(await open(sealedLeased)).data
    const users = authUsers.safeParse(await open(sealedUsers)).data
    const opened = { ...(leased && { leased }), ...(auth && users && { auth: { ...auth, users } }) }
    return leased || users ? { ...backup, manifest: { ...backup.manifest, ...opened } } : backup
  })
  return { ...found, backups: await Promise.all(backups) }
}
