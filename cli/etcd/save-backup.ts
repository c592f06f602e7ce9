import { createHash } from 'node:crypto'
import { lstatSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { Readable } from 'node:stream'
import { ActionError, attempt } from '../../activities/common/failure.ts'
import { clusterNamed } from '../../activities/common/look-up.ts'
import { withRedaction } from '../../activities/common/redact/leaving.ts'
import { unrecorded } from '../../activities/engine/action/record.ts'
import { createEnvironment } from '../../activities/environment.ts'
import type { ClusterScope } from '../../activities/etcd/access/host/etcd-host.ts'
import { findLatestPoint } from '../../activities/etcd/backup/continuous/point.ts'
import { decryption, whyUndecryptable } from '../../activities/etcd/backup/snapshots/age.ts'
import { filesAt } from '../../activities/etcd/backup/snapshots/files.ts'
import type { BackupManifest } from '../../activities/etcd/backup/snapshots/manifest.ts'
import { readRepository, type Repository } from '../../activities/etcd/backup/snapshots/repository.ts'
import { type Backup, findBackupDefect } from '../../activities/etcd/backup/snapshots/store.ts'
import { byPreference, viewOf } from '../../activities/etcd/backup/snapshots/view.ts'
import { createBackupContext } from '../../activities/etcd/backup/verdict/assess.ts'
import { createFile, createFileFrom } from '../../disk/durable.ts'
import type { Inventory } from '../../dsl/inventory/inventory.ts'
import { bytesText } from '../../dsl/util/duration.ts'
import { type Invocation, UsageError } from '../command.ts'
import { workerState } from '../stack/local-place.ts'
import { plainLine } from '../view/terminal.ts'

interface Saving extends ClusterScope {
  readonly file: string
  readonly say: (line: string) => void
}

/** Saves a backup and its manifest on this machine. `names` has the cluster, and must have no other. */
export async function saveBackup(
  inventory: Inventory,
  names: readonly string[],
  { flags, terminal, print, environment: variables }: Invocation,
): Promise<void> {
  const [name, given] = [names[0], flags.text('save')]
  if (!given) throw new UsageError('Name the file to write with --save FILE.')
  if (name === undefined || names.length > 1)
    throw new UsageError('Name the cluster: quorate backups CLUSTER --save FILE.')
  const file = requireFree(resolve(given))
  const stateDirectory = workerState(inventory.file, variables)
  const environment = createEnvironment({
    loadInventory: async () => inventory,
    record: unrecorded,
    stateDirectory,
  })
  const stop = new AbortController()
  // An interrupted download must not leave part of the cluster's data behind.
  const interrupt = (): void => stop.abort(new Error('Interrupted.'))
  process.once('SIGINT', interrupt).once('SIGTERM', interrupt)
  try {
    const context = await createBackupContext(environment, inventory, stop.signal)
    const say = (line: string): void => terminal.err(plainLine(line))
    const saving = { context, cluster: clusterNamed(inventory, name), file, say }
    const saved = await withRedaction(() => saveChosen(saving, flags.text('dest'), flags.text('path')))
    const { host, path, revision, takenAt, warnings } = saved
    const lines = [
      `Saved ${file}: ${name} at revision ${revision}, taken at ${takenAt}, from ${path} on ${host}.`,
      `It matches its manifest, which is in ${saved.manifest}.`,
      saved.encrypted
        ? 'The file is encrypted.'
        : "The file is not encrypted, and has all of the cluster's secrets.",
      ...warnings,
    ]
    print(saved, lines.map((line) => plainLine(line)).join('\n'))
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt)
    stop.abort()
    await environment.close()
  }
}

function requireFree(file: string): string {
  if (statSync(dirname(file), { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new UsageError(`${dirname(file)} is not a directory. Create it first.`)
  const taken = [file, `${file}.json`].find((path) => lstatSync(path, { throwIfNoEntry: false }))
  if (taken) throw new UsageError(`${taken} exists, and is never overwritten. Choose another name.`)
  return file
}

/** Saves the first intact copy. It goes on to an older backup only if every copy of the newer one is damaged. */
async function saveChosen(saving: Saving, dest: string | undefined, path: string | undefined) {
  const { context, cluster, file } = saving
  const found = await readRepository(context, cluster)
  const problems = [...found.unknown]
  const candidates = candidatesIn(found, dest, path)
  let unread: Backup | undefined
  for (const backup of candidates) {
    if (unread && unread.manifest.sha256 !== backup.manifest.sha256) break
    const saved = backup.present ? await attempt(() => saveCopy(saving, backup)) : { why: '' }
    context.signal.throwIfAborted()
    if ('why' in saved) {
      const defect = await attempt(() => findBackupDefect(context, backup))
      const damage = 'value' in defect ? defect.value : ''
      if (damage === '') unread = backup
      problems.push(damage === '' ? saved.why : `Broken backup: ${damage}.`)
      continue
    }
    const view = viewOf(backup, found.lineage, '')
    const { host, revision, takenAt, ownership } = view
    const later = await findLaterChanges(saving, found, view)
    const [newest = backup] = candidates
    const warnings = [
      saved.value.whyEncrypted && `It was saved as stored. ${saved.value.whyEncrypted}`,
      ...problems,
      found.silent.length > 0 && 'A destination that could not be listed may have a newer backup.',
      newest.manifest.sha256 !== backup.manifest.sha256 &&
        `The file is older than the backup of ${newest.manifest.takenAt}, which has no intact copy.`,
      ownership !== 'own' &&
        `The backup is not known to belong to the cluster's current history (${ownership}).`,
      later.warning,
    ].filter((line) => typeof line === 'string')
    const { sizeBytes, sha256, encrypted } = saved.value
    const source = { host, path: backup.path, revision, takenAt, ownership }
    const written = { file, manifest: `${file}.json`, sizeBytes, sha256, encrypted }
    return { cluster: cluster.name, ...written, ...source, laterRevision: later.revision, warnings }
  }
  const why = candidates.length === 0 ? 'No such backup was found.' : 'No copy could be read intact.'
  const next = `\`quorate backups ${cluster.name}\` lists the backups; choose one with --dest and --path.`
  throw new ActionError([`Nothing was saved. ${why}`, ...problems, next].join(' '))
}

/** Returns the copies to try, in order. A named backup is followed by its other copies. */
function candidatesIn(
  found: Repository,
  dest: string | undefined,
  path: string | undefined,
): readonly Backup[] {
  const isCurrent = ({ manifest }: Backup) => ['own', 'unknown'].includes(found.lineage.ownershipOf(manifest))
  const all = byPreference(found)
  const chosen = all.filter(
    (one) => (dest ?? one.host) === one.host && (path === undefined ? isCurrent(one) : one.path === path),
  )
  const copies = new Map<string, readonly Backup[]>()
  for (const one of all) copies.set(one.manifest.sha256, [...(copies.get(one.manifest.sha256) ?? []), one])
  return [...new Set(chosen.flatMap((one) => [one, ...(copies.get(one.manifest.sha256) ?? [])]))]
}

/** Writes the file and a manifest that describes it. Throws `ActionError` if the copy cannot be read intact. */
async function saveCopy({ context, cluster, file, say }: Saving, { host, path, manifest }: Backup) {
  const files = filesAt(context, cluster.name, host)
  const where = files.label(path)
  const isEncrypted = manifest.recipients.length > 0
  const whyEncrypted = isEncrypted ? await whyUndecryptable(cluster, manifest.recipients) : undefined
  const decrypt = isEncrypted && whyEncrypted === undefined ? await decryption(cluster, where) : undefined
  const saved = decrypt ? decrypted(manifest) : manifest
  say(`Saving ${where} (${bytesText(manifest.storedBytes)}) …`)
  const stored = matching(withProgress(files.read(path), manifest.storedBytes, say), manifest, where)
  const content = decrypt ? matching(decrypt(Readable.from(stored)), saved, where) : stored
  await createFileFrom(file, content, { mode: 0o600 })
  createFile(`${file}.json`, `${JSON.stringify(saved, undefined, 2)}\n`, { mode: 0o600 })
  const encrypted = whyEncrypted !== undefined
  return { sizeBytes: saved.storedBytes, sha256: saved.storedSha256, encrypted, whyEncrypted }
}

const decrypted = (manifest: BackupManifest): BackupManifest => ({
  ...manifest,
  file: manifest.file.replace(/\.age$/, ''),
  storedBytes: manifest.sizeBytes,
  storedSha256: manifest.sha256,
  recipients: [],
})

/** Passes a file on, and throws at its end if it is not the one that the manifest describes. */
async function* matching(chunks: AsyncIterable<Buffer>, manifest: BackupManifest, where: string) {
  const hash = createHash('sha256')
  let bytes = 0
  for await (const chunk of chunks) {
    hash.update(chunk)
    bytes += chunk.length
    if (bytes > manifest.storedBytes) break
    yield chunk
  }
  if (hash.digest('hex') !== manifest.storedSha256)
    throw new ActionError(`${where} does not match its manifest.`)
}

async function* withProgress(chunks: AsyncIterable<Buffer>, totalBytes: number, say: Saving['say']) {
  let [bytes, saidMs] = [0, performance.now()]
  for await (const chunk of chunks) {
    bytes += chunk.length
    if (performance.now() - saidMs > 2000) {
      say(`  ${bytesText(bytes)} of ${bytesText(totalBytes)}`)
      saidMs = performance.now()
    }
    yield chunk
  }
}

/** `revision` is the end of the continuous backup, if that is known to be later than the snapshot. */
async function findLaterChanges(
  { context, cluster }: Saving,
  found: Repository,
  view: ReturnType<typeof viewOf>,
): Promise<{ readonly revision: number | null; readonly warning?: string }> {
  if (!cluster.backup?.continuous) return { revision: null }
  const search = { read: 'end', everywhere: true } as const
  const seen = await attempt(() => findLatestPoint(context, cluster, found, view, search))
  const point = 'value' in seen ? seen.value : undefined
  const advice = 'While the backup destinations are reachable, etcd-recover restores them too.'
  if (point && point.revision > view.revision)
    return {
      revision: point.revision,
      warning: `The file lacks the later changes in the continuous backup, up to revision ${point.revision} (${point.wholeUntil}). ${advice}`,
    }
  if (point?.problems.length === 0) return { revision: null }
  return {
    revision: null,
    warning: `The continuous backup may have later changes, which the file lacks. ${advice}`,
  }
}
