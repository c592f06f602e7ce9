import { basename, isAbsolute } from 'node:path'
import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import { attempt } from '../../../common/failure.ts'
import { decryption } from '../../backup/snapshots/age.ts'
import { type DestinationContext, readableAt } from '../../backup/snapshots/files.ts'
import { type Backup, readManifest } from '../../backup/snapshots/store.ts'
import { cutOff, lacksHash, openSnapshot, type Packing } from '../../backup/snapshots/unpack.ts'
import { problemsOf } from '../../../common/problems.ts'
import { type BackupView, viewOf } from '../../backup/snapshots/view.ts'
import { Lineage } from '../../backup/snapshots/timeline.ts'

/** A snapshot specified by an operator, with its manifest if there is one next to it. */
export interface NamedSnapshot {
  /** The unpacked size. */
  readonly bytes: number
  readonly backup: Backup | undefined
  readonly packings: readonly Packing[]
  /** True if the file is known to be a database without a hash. A packed file must be read in full to detect this. */
  readonly isBare: boolean
}

type Unusable = ReturnType<typeof no>

const no = (why: string) => ({ is: 'no', why }) as const

/** Inspects a snapshot on a host, in a bucket or on the worker's machine. Returns the reason if it is unusable. */
export async function findSnapshot(
  context: DestinationContext,
  cluster: Pick<Cluster, 'name' | 'backup'>,
  { host, path }: Readonly<Record<'host' | 'path', string>>,
): Promise<NamedSnapshot | Unusable> {
  const files = readableAt(context, cluster.name, host)
  const where = files.label(path)
  if (host === workersMachine && !isAbsolute(path)) return no(`${where} must be an absolute path.`)
  const [bytes, manifest] = await Promise.all([files.size(path), readManifest(files, `${path}.json`)])
  // A file that was renamed together with its manifest still has that size.
  const isOfFile = isNoHost(host) || manifest?.file === basename(path) || manifest?.storedBytes === bytes
  const backup = manifest && isOfFile ? { host, path, manifest, present: true } : undefined
  if (bytes === undefined) return no(`File ${where} not found. Specify an existing snapshot.`)
  if (backup !== undefined) {
    const { storedBytes, sizeBytes, recipients } = backup.manifest
    if (storedBytes === bytes)
      return { bytes: sizeBytes, backup, packings: recipients.length > 0 ? ['age'] : [], isBare: false }
    return no(
      `${where} is ${bytes} bytes, but its manifest records ${storedBytes}. Copy it again or choose another snapshot.`,
    )
  }
  const opened = await attempt(() => openSnapshot(files.read(path), where, () => decryption(cluster, where)))
  if ('why' in opened) return no(opened.why)
  await opened.value.close()
  const { packings, databaseBytes } = opened.value
  // Rejecting other files ensures that the worker's keys are never sent to a host.
  if (databaseBytes === undefined)
    return no(
      `${where} is not an etcd snapshot${packings.length > 0 ? `, even after unpacking ${packings.join(' and ')}` : ''}. Quorate unpacks age, gzip, zlib, zip and zstd. Unpack any other format first.`,
    )
  if (packings.length > 0) return { bytes: databaseBytes, backup, packings, isBare: false }
  if (bytes < databaseBytes) return no(cutOff(where, bytes, databaseBytes))
  return { bytes, backup, packings, isBare: lacksHash(bytes) }
}

/** Returns warnings for a missing manifest and a missing hash. */
export const unknownAbout = ({ backup, isBare }: Pick<NamedSnapshot, 'backup' | 'isBare'>): string[] =>
  problemsOf(
    !backup &&
      "The snapshot has no manifest, so its age and cluster ID are unknown. The integrity of the source member's data is also unknown.",
    isBare &&
      'The snapshot has NO HASH (as with a copy of member/snap/db). Corruption may go undetected, and the latest writes of the source member may be missing.',
  )

export const manifestViews = (backup: Backup | undefined): BackupView[] =>
  backup ? [viewOf(backup, new Lineage([], backup.manifest.clusterId), '')] : []
