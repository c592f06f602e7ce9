import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { attempt } from '../../common/failure.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { BackupManifest } from './manifest.ts'
import { type Backup, backupPlaces, type Backups, findBackups, whyNotSound } from './store.ts'

const text = z.string()

/** A backup in the output of actions. */
export const backupView = z.strictObject({
  host: text.describe('Host that has the backup, or @NAME for a bucket'),
  path: text.describe('Path of the backup on that host'),
  state: z
    .enum(['sound', 'unread', 'broken'])
    .describe(
      '"sound": just read in full, and it matches its manifest; "unread": has the right size, not read; "broken": not usable',
    ),
  why: text.describe('Why the backup is broken; "" otherwise'),
  clusterId: text.describe('ID of the cluster that was backed up'),
  from: text.describe('Member that the snapshot was taken from'),
  version: text.describe('Version of etcd on that member'),
  storageVersion: text.describe('Storage version of the data; "" before etcd 3.6'),
  revision: z.int().describe('Revision of the snapshot'),
  keys: z.int().describe('Number of keys; -1 if unknown'),
  hash: text.describe('Hash of the snapshot, as etcdutl reports it'),
  kvHash: text.describe('Hash of the keys at that revision'),
  sizeBytes: z.int().describe('Size of the snapshot'),
  sha256: text.describe('SHA-256 of the snapshot before encryption'),
  takenAt: text.describe("Time of the snapshot in UTC, by the worker's clock"),
  encrypted: z.boolean().describe('The file is encrypted'),
})

export type BackupView = z.output<typeof backupView>

export interface DescribedBackups {
  /** Its backups are those of `backups`, in the same order. */
  readonly found: Backups
  readonly backups: BackupView[]
  readonly newest: BackupView
  readonly unknown: string[]
  /** The hosts and buckets whose backups could not be listed or read. */
  readonly unreadHosts: string[]
}

/**
 * Lists the backups of a cluster, newest first. Reads the newest ones in full until `verify` of them are sound. With
 * `clusterId`, only backups of that cluster ID are read and can be the `newest`.
 */
export async function describeBackups(
  context: ActionContext,
  cluster: Cluster,
  verify: number,
  clusterId?: string,
): Promise<DescribedBackups> {
  const found = await findBackups(context, cluster.name, backupPlaces(cluster, context))
  const { backups, unknown } = found
  const isWanted = (id: string) => clusterId === undefined || id === clusterId
  const views: BackupView[] = []
  const gone = new Map<string, string>()
  let sound = 0
  for (const [at, backup] of backups.entries()) {
    context.progress({ text: `backup ${at + 1} of ${backups.length}` })
    const read =
      (isWanted(backup.manifest.clusterId) && sound < verify && !gone.has(backup.host)) || !backup.present
    const seen = read ? await attempt(() => whyNotSound(context, backup)) : { value: '' }
    if ('why' in seen) {
      // Its host has gone since it listed the backups. Each of its others would cost another timeout.
      gone.set(backup.host, `The backups on ${backup.host} are unknown: ${seen.why}`)
      views.push(viewOf(backup, '', 'unread'))
      continue
    }
    const why = seen.value
    if (read && why === '') sound += 1
    views.push(viewOf(backup, why, why === '' ? (read ? 'sound' : 'unread') : 'broken'))
  }
  return {
    found,
    backups: views,
    newest: views.find((view) => view.state === 'sound' && isWanted(view.clusterId)) ?? noBackup,
    unknown: [...unknown, ...gone.values()],
    unreadHosts: [...new Set([...found.silent, ...gone.keys()])],
  }
}

export function viewOf(
  { host, path, manifest }: Backup,
  why: string,
  state: BackupView['state'],
): BackupView {
  const { version, storageVersion } = manifest
  return { host, path, state, why, version, storageVersion, ...reportedFacts(manifest) }
}

/** Returns the fields of a manifest that every action about a backup reports. */
export function reportedFacts(manifest: BackupManifest) {
  const { member: from, clusterId, revision, keys, hash, kvHash, sizeBytes, sha256, takenAt } = manifest
  const encrypted = manifest.recipients.length > 0
  return { from, clusterId, revision, keys, hash, kvHash, sizeBytes, sha256, takenAt, encrypted }
}

/** Stands for a missing backup, so that a runbook can read its fields. */
export const noBackup: BackupView = {
  host: '',
  path: '',
  state: 'broken',
  why: 'no backup matches its manifest',
  clusterId: '',
  from: '',
  version: '',
  storageVersion: '',
  revision: 0,
  keys: -1,
  hash: '',
  kvHash: '',
  sizeBytes: 0,
  sha256: '',
  takenAt: '',
  encrypted: false,
}
