import { isAbsolute } from 'node:path'
import { isNoHost } from '../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { workersMachine } from '../../../dsl/inventory/workers-machine.ts'
import { attempt } from '../../common/failure.ts'
import { decryption } from '../backup/age.ts'
import { directoryOf, type PlaceContext, readableAt } from '../backup/files.ts'
import { type Backup, findBackups, readManifest } from '../backup/store.ts'
import { cutOff, lacksHash, openSnapshot, type Packing } from '../backup/unpack.ts'

/** A snapshot that a person has named, with the manifest beside it if there is one. */
export interface NamedSnapshot {
  /** Its size once it is unpacked. */
  readonly bytes: number
  readonly backup: Backup | undefined
  readonly packings: readonly Packing[]
  /** It is known to be a database without a hash. Of a packed one that shows only at its end. */
  readonly isBare: boolean
}

interface Unusable {
  readonly is: 'no'
  readonly why: string
}

const no = (why: string): Unusable => ({ is: 'no', why })

/** Looks at a snapshot on a host, in a bucket or on the worker's machine. An answer says why it cannot be used. */
export async function findSnapshot(
  context: PlaceContext,
  cluster: Pick<Cluster, 'name' | 'backup'>,
  { host, path }: Readonly<Record<'host' | 'path', string>>,
): Promise<NamedSnapshot | Unusable> {
  const files = readableAt(context, cluster.name, host)
  const where = files.label(path)
  if (host === workersMachine && !isAbsolute(path)) return no(`${where} must be an absolute path.`)
  const [bytes, backup] = await Promise.all([files.size(path), manifestOf(context, cluster.name, host, path)])
  if (bytes === undefined) return no(`There is no file ${where}. Name a snapshot that exists.`)
  if (backup !== undefined) {
    const { storedBytes, sizeBytes, recipients } = backup.manifest
    if (storedBytes === bytes)
      return { bytes: sizeBytes, backup, packings: recipients.length > 0 ? ['age'] : [], isBare: false }
    return no(
      `${where} has ${bytes} bytes, but its manifest says ${storedBytes}. Copy it again, or choose another.`,
    )
  }
  const opened = await attempt(() => openSnapshot(files.read(path), where, () => decryption(cluster, where)))
  if ('why' in opened) return no(opened.why)
  await opened.value.close()
  const { packings, databaseBytes } = opened.value
  // So no key of the worker is sent to a host.
  if (databaseBytes === undefined)
    return no(
      `${where} is not a snapshot of etcd${packings.length > 0 ? `, also after ${packings.join(' and ')}` : ''}. Quorate unpacks age, gzip, zlib, zip and zstd; unpack anything else first.`,
    )
  if (packings.length > 0) return { bytes: databaseBytes, backup, packings, isBare: false }
  if (bytes < databaseBytes) return no(cutOff(where, bytes, databaseBytes))
  return { bytes, backup, packings, isBare: lacksHash(bytes) }
}

async function manifestOf(context: PlaceContext, cluster: string, host: string, path: string) {
  if (!isNoHost(host)) {
    const { backups } = await findBackups(context, cluster, [{ host, directory: directoryOf(path) }])
    return backups.find((backup) => backup.path === path)
  }
  const files = readableAt(context, cluster, host)
  const isThere = (await files.size(`${path}.json`)) !== undefined
  const manifest = isThere ? await readManifest(files, `${path}.json`) : undefined
  return manifest && { host, path, manifest, present: true }
}

/** Returns a warning each for a missing manifest and a missing hash. */
export const unknownAbout = ({ backup, isBare }: Pick<NamedSnapshot, 'backup' | 'isBare'>): string[] => [
  ...(backup
    ? []
    : [
        "The snapshot has no manifest: it is unknown when it was taken, which cluster ID it had, and whether its member's data was right.",
      ]),
  ...(isBare
    ? [
        'It has NO HASH, like a copy of member/snap/db: damage may go unnoticed, and it may lack the last writes of its member.',
      ]
    : []),
]
