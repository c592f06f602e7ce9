import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import type { BackupLocation } from './destinations.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { ActionError, InputError, UnknownOutcomeError } from '../../../common/failure.ts'
import { collect, inOrder } from '../../../common/in-order.ts'
import {
  filesAt,
  pathIn,
  type DestinationContext,
  type ReadableFiles,
  readWhole,
  type StoredFiles,
} from './files.ts'
import { digestOfFile } from './send-file.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { manifest, type BackupManifest, newestFirst } from './manifest.ts'
import { type TimelineRecord, timelineFile, timelineRecord } from './timeline.ts'
import { digestFunction } from '../../../host/files/shell-functions.ts'
import { askScript } from '../../access/host/ask.ts'
import { whyOf } from '../../../engine/action/record.ts'

/** A backup, identified by its manifest. */
export interface Backup {
  readonly host: string
  readonly path: string
  readonly manifest: BackupManifest
  /** True if a file of the expected size exists next to the manifest. */
  readonly present: boolean
  /** Why the last check found this copy damaged. */
  readonly damage?: string
}

export interface Backups {
  /** Sorted newest first. */
  readonly backups: readonly Backup[]
  readonly timelines: readonly (BackupLocation & { readonly timeline: TimelineRecord })[]
  /** One sentence for each directory or manifest that could not be read. */
  readonly unknown: readonly string[]
  /** The hosts and buckets with a directory that could not be read. */
  readonly silent: readonly string[]
}

/** Reads the manifests of a cluster's backups. Hosts that cannot be read are reported in `unknown`. */
export async function findBackups(
  context: DestinationContext,
  cluster: string,
  places: readonly BackupLocation[],
): Promise<Backups> {
  const looks = await Promise.all(places.map((place) => backupsIn(context, cluster, place)))
  const found = looks
    .flatMap(({ backups }) => backups)
    .filter((backup) => backup.manifest.cluster === cluster)
  return {
    // List copies on hosts first, because they are cheaper to read than copies in buckets.
    backups: newestFirst(found.toSorted((a, b) => Number(isNoHost(a.host)) - Number(isNoHost(b.host)))),
    timelines: looks
      .flatMap(({ timelines }) => timelines)
      .filter(({ timeline }) => timeline.cluster === cluster),
    unknown: looks.flatMap(({ unknown }) => unknown),
    silent: looks.flatMap(({ silent }) => silent),
  }
}

/** Reads a backup in full and returns why it does not match its manifest. Returns "" if the backup matches. */
export async function findBackupDefect(
  context: DestinationContext,
  { host, path, present, manifest: { cluster, storedSha256, storedBytes } }: Backup,
): Promise<string> {
  const files = filesAt(context, cluster, host)
  if (!present)
    return `${path} on ${host} is missing or does not have the expected size of ${storedBytes} bytes`
  const { code, stdout, stderr } = isNoHost(host)
    ? { code: 0, stdout: await digestOfFile(files, path), stderr: '' }
    : await askScript(context.host(host), `${digestFunction}\ndigest <"$1"`, [path], { timeoutMs: 600_000 })
  if (code !== 0) return `${files.label(path)} cannot be read: ${stderr.trim()}`
  if (stdout.trim() === storedSha256) return ''
  return `${files.label(path)} has changed since it was written (SHA-256 ${stdout.trim()}, expected ${storedSha256})`
}

async function backupsIn(
  context: DestinationContext,
  cluster: string,
  { host, directory }: BackupLocation,
): Promise<Backups> {
  try {
    const files = filesAt(context, cluster, host)
    const listed = isNoHost(host)
      ? await listInBucket(files, directory)
      : await listOnHost(context.host(host), directory)
    const [backups, timelines, unknown]: [Backup[], Backups['timelines'][number][], string[]] = [[], [], []]
    for (const { name, content, bytes } of listed) {
      const [read, timeline] = [manifest.safeParse(content).data, timelineRecord.safeParse(content).data]
      if (timeline && timelineFile(timeline) === name) timelines.push({ host, directory, timeline })
      else if (read && `${read.file}.json` === name) {
        const present = bytes === read.storedBytes
        backups.push({ host, path: pathIn(directory, read.file), manifest: read, present })
      } else unknown.push(`${pathIn(directory, name)} on ${host} is not a valid backup manifest.`)
    }
    return { backups, timelines, unknown: unknown.concat((await files.whyIncomplete?.()) ?? []), silent: [] }
  } catch (error) {
    if (![ActionError, UnknownOutcomeError, InputError].some((kind) => error instanceof kind)) throw error
    const where = isNoHost(host) ? host : `${directory} on ${host}`
    const why = `Could not list the backups in ${where}: ${whyOf(error)}.`
    return { backups: [], timelines: [], unknown: [why], silent: [host] }
  }
}

/** A timeline, or a manifest together with the size of its backup file. */
interface Listed {
  readonly name: string
  readonly content: unknown
  readonly bytes: number | undefined
}

async function listOnHost(host: RemoteHost, directory: string): Promise<readonly Listed[]> {
  const exited = await askScript(host, listScript, [directory])
  if (exited.code !== 0) throw new ActionError(whyFailed(exited))
  return exited.stdout
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      const [name = '', size, json = ''] = line.split('\t')
      return { name, content: tryParseJson(json), bytes: Number(size) }
    })
}

const mostInFolder = 20_000

/** Lists manifests and timelines. The bucket may also contain files from other tools. */
async function listInBucket(files: StoredFiles, directory: string): Promise<readonly Listed[]> {
  const names: string[] = []
  let seen = 0
  for await (const name of files.list(directory)) {
    if (++seen > mostInFolder)
      throw new ActionError(
        `its folder has more than ${mostInFolder} objects. Give the backup destination its own prefix`,
      )
    if (/\.db(\.age)?\.json$|\.timeline$/.test(name)) names.push(name)
  }
  const look = async (name: string): Promise<Listed> => {
    const path = pathIn(directory, name)
    const bytes = name.endsWith('.json') ? await files.size(path.replace(/\.json$/, '')) : undefined
    return { name, content: await readJson(files, path), bytes }
  }
  return collect(inOrder(names, 8, look))
}

/** Returns undefined if the file is missing or is not a manifest. */
export async function readManifest(files: ReadableFiles, path: string): Promise<BackupManifest | undefined> {
  if ((await files.size(path)) === undefined) return undefined
  return manifest.safeParse(await readJson(files, path)).data
}

const readJson = async (files: ReadableFiles, path: string): Promise<unknown> =>
  tryParseJson((await readWhole(files, path, 2 ** 20)).toString())

/**
 * Argument: directory. Prints one line per manifest or timeline: name, size of the backup file (-1 if missing),
 * content.
 */
const listScript = String.raw`
[ -d "$1" ] || exit 0
cd -- "$1" || exit 1
for file in *.json *.timeline; do
  [ -f "$file" ] || continue
  size=-1
  [ ! -f "${'$'}{file%.json}" ] || size=$(wc -c <"${'$'}{file%.json}" | tr -d ' ')
  printf '%s\t%s\t%s\n' "$file" "$size" "$(head -c 16384 "$file" | tr '\n\t' '  ')"
done
`
