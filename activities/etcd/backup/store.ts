import type { BackupStore, Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { whyOf } from '../../engine/action/record-error.ts'
import { hostsOf } from '../client/pool.ts'
import { jsonIn } from '../../common/as-json.ts'
import { ActionError, UnknownOutcomeError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { manifest, type BackupManifest, newestFirst } from './manifest.ts'
import { digestFunction } from '../../host/files/shell-functions.ts'

/** A directory that may hold backups of a cluster. */
export interface BackupPlace {
  readonly host: string
  readonly directory: string
}

/** A backup that was found by its manifest. */
export interface Backup {
  readonly host: string
  readonly path: string
  readonly manifest: BackupManifest
  /** True if a file of the right size is beside the manifest. */
  readonly present: boolean
}

export interface Backups {
  /** Sorted newest first. */
  readonly backups: readonly Backup[]
  /** One sentence for each directory or manifest that could not be read. */
  readonly unknown: readonly string[]
}

/** Returns the directory for backups on a member's own host. It is used when the inventory names no other place. */
export function ownDirectory(host: Pick<RemoteHost, 'workDir'>): string {
  return `${host.workDir}/backups`
}

/** Returns the backup directory of the inventory: on the host that it names, or else on each host of the cluster. */
export function storePlaces(
  { host, directory }: BackupStore,
  hosts: readonly string[],
): readonly BackupPlace[] {
  return (host === undefined ? hosts : [host]).map((each) => ({ host: each, directory }))
}

/** Returns every directory that can hold backups of a cluster. */
export function backupPlaces(cluster: Cluster, context: Pick<ActionContext, 'host'>): readonly BackupPlace[] {
  const hosts = hostsOf(cluster)
  const own = hosts.map((host) => ({ host, directory: ownDirectory(context.host(host)) }))
  const all = [...(cluster.backup ? storePlaces(cluster.backup, hosts) : []), ...own]
  return [...new Map(all.map((place) => [`${place.host}:${place.directory}`, place])).values()]
}

/** Reads the manifests of a cluster's backups. Reports a host that cannot be read under `unknown`. */
export async function findBackups(
  context: Pick<ActionContext, 'host'>,
  cluster: string,
  places: readonly BackupPlace[],
): Promise<Backups> {
  const looks = await Promise.all(places.map((place) => backupsIn(context.host(place.host), place)))
  const found = looks
    .flatMap(({ backups }) => backups)
    .filter((backup) => backup.manifest.cluster === cluster)
  return { backups: newestFirst(found), unknown: looks.flatMap(({ unknown }) => unknown) }
}

/** Reads a backup in full and returns why it does not match its manifest; "" if it does. */
export async function whyNotSound(
  context: Pick<ActionContext, 'host'>,
  { host, path, present, manifest: { storedSha256, storedBytes } }: Backup,
): Promise<string> {
  if (!present) return `there is no ${path} of ${storedBytes} bytes on ${host}`
  const { code, stdout, stderr } = await context.host(host).exec({
    reads: true,
    argv: ['sh', '-c', `${digestFunction}\ndigest <"$1"`, 'digest', path],
    privileged: true,
    timeoutMs: 600_000,
  })
  if (code !== 0) return `${path} on ${host} cannot be read: ${stderr.trim()}`
  if (stdout.trim() === storedSha256) return ''
  return `${path} on ${host} has changed since it was written (SHA-256 ${stdout.trim()}, expected ${storedSha256})`
}

async function backupsIn(host: RemoteHost, { directory }: BackupPlace): Promise<Backups> {
  try {
    const argv = ['sh', '-c', listScript, 'list', directory]
    const exited = await host.exec({ reads: true, argv, privileged: true })
    if (exited.code !== 0) throw new ActionError(whyFailed(exited))
    const read = exited.stdout
      .split('\n')
      .filter(Boolean)
      .map((line) => readLine(host.name, directory, line))
    return {
      backups: read.flatMap((each) => (typeof each === 'string' ? [] : [each])),
      unknown: read.flatMap((each) => (typeof each === 'string' ? [each] : [])),
    }
  } catch (error) {
    if (!(error instanceof ActionError) && !(error instanceof UnknownOutcomeError)) throw error
    const unknown = `The backups in ${directory} on ${host.name} are unknown: ${whyOf(error)}.`
    return { backups: [], unknown: [unknown] }
  }
}

function readLine(host: string, directory: string, line: string): Backup | string {
  const [name, size, json = ''] = line.split('\t')
  const { success, data } = manifest.safeParse(jsonIn(json))
  if (!success || `${data.file}.json` !== name)
    return `${directory}/${name} on ${host} is not a valid manifest of a backup.`
  return {
    host,
    path: `${directory}/${data.file}`,
    manifest: data,
    present: Number(size) === data.storedBytes,
  }
}

/** Argument: directory. Prints one line for each manifest: its name, the size of the backup file (-1 if missing), its text. */
const listScript = String.raw`
[ -d "$1" ] || exit 0
cd -- "$1" || exit 1
for file in *.json; do
  [ -f "$file" ] || continue
  size=-1
  [ ! -f "${'$'}{file%.json}" ] || size=$(wc -c <"${'$'}{file%.json}" | tr -d ' ')
  printf '%s\t%s\t%s\n' "$file" "$size" "$(head -c 16384 "$file" | tr '\n\t' '  ')"
done
`
