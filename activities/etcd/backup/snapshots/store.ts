import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import { tryParseJson } from '../../../common/as-json.ts'
import { ActionError, InputError, UnknownOutcomeError } from '../../../common/failure.ts'
import { collect, inOrder } from '../../../common/in-order.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { whyOf } from '../../../engine/action/record.ts'
import { digestFunction, plainName } from '../../../host/files/shell-functions.ts'
import { type RemoteHost, whyFailed } from '../../../host/ssh/remote-host.ts'
import { askScript } from '../../access/host/ask.ts'
import {
  damagedCopies,
  type CheckingContext,
  checkRecord,
  recordDefect,
  type StoredCheck,
  withdrawDefects,
} from './checks.ts'
import type { BackupLocation } from './destinations.ts'
import {
  directoryOf,
  filesAt,
  pathIn,
  type DestinationContext,
  type ReadableFiles,
  readWhole,
  type StoredFiles,
} from './files.ts'
import { manifest, type BackupManifest, newestFirst } from './manifest.ts'
import { digestOfFile } from './send-file.ts'
import { type TimelineRecord, timelineFile, timelineRecord } from './timeline.ts'

/** A backup, identified by its manifest. The manifest is written once the copy has been verified. */
export interface Backup {
  readonly host: string
  readonly path: string
  readonly manifest: BackupManifest
  /** True if a file of the expected size exists next to the manifest. */
  readonly present: boolean
  /** Why the last check found this copy damaged. */
  readonly damage?: string | undefined
  /** The records of that damage. */
  readonly checks?: readonly StoredCheck[]
  /** True if the file was modified after it was last verified. Known only on hosts. */
  readonly isModified?: boolean
}

export interface Backups {
  /** Sorted newest first. */
  readonly backups: readonly Backup[]
  readonly timelines: readonly (BackupLocation & { readonly timeline: TimelineRecord })[]
  /** One sentence for each directory or manifest that could not be read. */
  readonly unknown: readonly string[]
  /** The hosts and buckets with a directory that could not be read. */
  readonly silent: readonly string[]
  readonly checks?: readonly StoredCheck[]
  /** The manifests that cannot be read, each with the revision in its name. */
  readonly illegible?: readonly { readonly host: string; readonly path: string; readonly revision: number }[]
}

/** Reads the manifests of a cluster's backups. Hosts that cannot be read are reported in `unknown`. */
export async function findBackups(
  context: DestinationContext,
  cluster: string,
  places: readonly BackupLocation[],
): Promise<Backups> {
  const looks = await Promise.all(places.map((place) => backupsIn(context, cluster, place)))
  const checks = looks.flatMap((one) => one.checks ?? []).filter(({ record }) => record.cluster === cluster)
  const damaged = damagedCopies(checks)
  const found = looks
    .flatMap(({ backups }) => backups)
    .filter((backup) => backup.manifest.cluster === cluster)
    .map((backup): Backup => {
      const own = damaged.get(`${backup.host}:${backup.path}`)
      return own ? { ...backup, damage: own[0]?.record.why, checks: own } : backup
    })
  return {
    // List copies on hosts first, because they are cheaper to read than copies in buckets.
    backups: newestFirst(found.toSorted((a, b) => Number(isNoHost(a.host)) - Number(isNoHost(b.host)))),
    timelines: looks
      .flatMap(({ timelines }) => timelines)
      .filter(({ timeline }) => timeline.cluster === cluster),
    unknown: looks.flatMap(({ unknown }) => unknown),
    silent: looks.flatMap(({ silent }) => silent),
    checks,
    illegible: looks.flatMap(({ illegible = [] }) => illegible),
  }
}

/** Returns why a copy is known to be unusable, without reading it; "" if nothing is known against it. */
export const knownDefect = ({
  host,
  path,
  present,
  damage = '',
  manifest: { storedBytes },
}: Backup): string =>
  present
    ? damage
    : `${path} on ${host} is missing or does not have the expected size of ${storedBytes} bytes`

/**
 * Reads a backup in full and returns why it does not match its manifest, or "". Records the result if it is news.
 */
export async function findBackupDefect(context: CheckingContext, backup: Backup): Promise<string> {
  if (!backup.present) return knownDefect(backup)
  const { host, path, manifest: saved } = backup
  const why = await compareWithManifest(context, backup)
  if (why === '') await withdrawDefects(context, backup.checks ?? [])
  else if (backup.damage === undefined && (await recordDamage(context, backup, why)) === 'unwritable')
    return `${why}. No destination could be written, so other commands will not know this`
  if (why === '' && backup.isModified && !context.isReadOnly && !isInReadOnly(context, backup)) {
    const argv = ['touch', '-c', '-r', path, `${directoryOf(path)}/${saved.file}.json`]
    await context.host(host).exec({ argv, privileged: true, repeatable: true })
  }
  return why
}

export const recordDamage = (
  context: CheckingContext,
  { host, path, manifest: saved }: Backup,
  why: string,
) =>
  recordDefect(
    context,
    { host, directory: directoryOf(path) },
    { cluster: saved.cluster, file: saved.file, result: 'damaged', why },
  )

const isInReadOnly = ({ inventory }: CheckingContext, { host, path, manifest: saved }: Backup): boolean =>
  inventory?.clusters[saved.cluster]?.backup?.places.some(
    (one) => one.readOnly && one.host === host && pathIn(one.directory, saved.file) === path,
  ) === true

export async function compareWithManifest(
  context: DestinationContext,
  { host, path, manifest: { cluster, storedSha256 } }: Backup,
): Promise<string> {
  const files = filesAt(context, cluster, host)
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
  place: BackupLocation,
): Promise<Backups> {
  const { host, directory } = place
  try {
    const files = filesAt(context, cluster, host)
    const listed = isNoHost(host)
      ? await listInBucket(files, directory, plainName(cluster))
      : await listOnHost(context.host(host), directory, plainName(cluster))
    const found = parseListed({ host, directory }, listed)
    return { ...found, unknown: found.unknown.concat((await files.whyIncomplete?.()) ?? []) }
  } catch (error) {
    if (![ActionError, UnknownOutcomeError, InputError].some((kind) => error instanceof kind)) throw error
    const where = isNoHost(host) ? host : `${directory} on ${host}`
    const why = `Could not list the backups in ${where}: ${whyOf(error)}.`
    return { backups: [], timelines: [], unknown: [why], silent: [host] }
  }
}

function parseListed(place: BackupLocation, listed: readonly Listed[]): Backups {
  const { host, directory } = place
  const [backups, checks, unknown]: [Backup[], StoredCheck[], string[]] = [[], [], []]
  const timelines: Backups['timelines'][number][] = []
  const illegible: NonNullable<Backups['illegible']>[number][] = []
  for (const { name, content, bytes, isModified } of listed) {
    const path = pathIn(directory, name)
    const read = name.endsWith('.json') ? manifest.safeParse(content).data : undefined
    const timeline = name.endsWith('.timeline') ? timelineRecord.safeParse(content).data : undefined
    const record = name.endsWith('.check') ? checkRecord.safeParse(content).data : undefined
    if (record) checks.push({ ...place, name, record })
    else if (timeline && timelineFile(timeline) === name) timelines.push({ ...place, timeline })
    else if (read && `${read.file}.json` === name) {
      const copy = { host, path: pathIn(directory, read.file), manifest: read }
      backups.push({ ...copy, present: bytes === read.storedBytes, ...(isModified && { isModified }) })
    } else {
      unknown.push(`${path} on ${host} is not a valid backup manifest.`)
      const [, revision] = /-r(\d{12})-/.exec(name) ?? []
      if (revision) illegible.push({ host, path, revision: Number(revision) })
    }
  }
  return { backups, timelines, checks, illegible, unknown, silent: [] }
}

/** A timeline, a check, or a manifest together with the facts about its backup file. */
export interface Listed {
  readonly name: string
  readonly content: unknown
  readonly bytes: number | undefined
  readonly isModified?: boolean
}

export async function listOnHost(
  host: RemoteHost,
  directory: string,
  prefix: string,
): Promise<readonly Listed[]> {
  const exited = await askScript(host, listScript, [directory, prefix], { prints: 'data' })
  if (exited.code !== 0) throw new ActionError(whyFailed(exited))
  const lines = exited.stdout.split('\n').map((line) => line.split('\t'))
  const fieldsOf = (type: string) =>
    new Map(lines.flatMap(([first, name = '', ...rest]) => (first === type ? [[name, rest.join(' ')]] : [])))
  const [sizes, newer] = [fieldsOf('size'), fieldsOf('newer')]
  return [...fieldsOf('text')].map(([name, text]) => {
    const file = name.replace(/\.json$/, '')
    return { name, content: tryParseJson(text), bytes: Number(sizes.get(file)), isModified: newer.has(file) }
  })
}

const listScript = shellScript('etcd/backup/snapshots/list-backups.sh')

const mostOfCluster = 50_000

/** The part after the cluster's name in the file name of a manifest, timeline or check. */
const ownName = /^(r\d{12}-[\w.-]+\.json|[\da-f]+(-\d+)?-[a-z]+\.timeline|[\da-f]+\.check)$/

/** Lists only the names that start with the cluster's, because the folder may be shared with other clusters and tools. */
async function listInBucket(
  files: StoredFiles,
  directory: string,
  prefix: string,
): Promise<readonly Listed[]> {
  const names: string[] = []
  for await (const name of files.list(directory, `${prefix}-`)) {
    // A folder is listed as `NAME/`, so the name without its slash can sort before the start.
    if (name > `${prefix}.`) break
    const isOwn = name.startsWith(`${prefix}-`) && ownName.test(name.slice(prefix.length + 1))
    if (isOwn && names.push(name) > mostOfCluster)
      throw new ActionError(`the cluster has more than ${mostOfCluster} backups there`)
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
