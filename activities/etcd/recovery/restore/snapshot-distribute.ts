import { basename } from 'node:path/posix'
import { z } from 'zod'
import { isNoHost } from '../../../../dsl/inventory/backup-settings.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { workersMachine } from '../../../../dsl/inventory/workers-machine.ts'
import { type ActionContext, defineAction, type Precondition } from '../../../engine/action/action.ts'
import { decryption } from '../../backup/snapshots/age.ts'
import { findBandwidth } from '../../backup/snapshots/bandwidth.ts'
import { readableAt } from '../../backup/snapshots/files.ts'
import { asSnapshot, openSnapshot } from '../../backup/snapshots/unpack.ts'
import { sendFile } from '../../backup/snapshots/send-file.ts'
import {
  durableFunctions,
  evenFunctions,
  plainName,
  removeArgv,
} from '../../../host/files/shell-functions.ts'
import { type Backup, findBackupDefect } from '../../backup/snapshots/store.ts'
import { backupView } from '../../backup/snapshots/view.ts'
import { allOf, yes } from '../../../common/answer.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { hasRoom, measureSize } from '../../../host/inspect/room.ts'
import { readDigest } from '../../../host/files/file-digest.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { copyAndCompare } from '../../../host/copy/copy.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { findSnapshot, type NamedSnapshot, unknownAbout, manifestViews } from '../survey/named-snapshot.ts'
import { noteSent, readSent, survivorSnapshot, editedDirectory } from './received-copies.ts'
import { snapshotNeed } from './preconditions.ts'
import { discardArgv } from './restore-stage.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'
import { succeeds } from '../../access/host/ask.ts'
import { revokeKeyFor } from '../../../host/copy/copy-key.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'
import { receivedDirectory } from '../../access/host/places.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster'),
  host: z
    .string()
    .describe(
      `The host that has the snapshot, @NAME for a bucket, or ${workersMachine} for the worker's machine`,
    ),
  path: z.string().describe('Path of the snapshot on that host'),
  to: z.array(z.string()).min(1).describe('The hosts to copy it to'),
  addHash: z
    .boolean()
    .default(false)
    .describe(
      'If the database has no hash, append one so that the database can be restored. `hashed` is then false',
    ),
})
type Input = z.output<typeof input>

const snapshotDecryptable: Precondition<Pick<Input, 'cluster' | 'path'>> = {
  name: 'snapshot-decryptable',
  requires: 'For an encrypted backup, the inventory specifies an age identity file.',
  inputs: ['cluster', 'path'],
  check: async ({ cluster, path }, { inventory }) =>
    path.endsWith('.age')
      ? checkAsPrecondition(() => decryption(clusterNamed(inventory, cluster), path))
      : yes,
}

export const hasBegunReceiving = (host: RemoteHost, context: ActionContext): Promise<boolean> =>
  succeeds(host, 'test', '-d', receivedDirectory(host, context))

const roomForSnapshot: Precondition<Omit<Input, 'addHash'>> = {
  name: 'room-for-snapshot',
  requires: 'The snapshot exists, and the work directory of each host has enough free space for a copy.',
  inputs: ['cluster', 'host', 'path', 'to'],
  establishedBy: ['etcd.backup', 'survivor.try', 'changes.apply', 'host.run.change'],
  check: async ({ cluster, host: from, path, to }, context) => {
    const found = await findSnapshot(context, clusterNamed(context.inventory, cluster), { host: from, path })
    if ('is' in found) return found
    const answers = [...new Set(passesWorker(from, found) ? to : [from, ...to])].map(async (name) => {
      const host = context.host(name)
      return (await hasBegunReceiving(host, context)) ? yes : hasRoom(host, [snapshotNeed(host, found.bytes)])
    })
    return allOf(await Promise.all(answers))
  },
}

export const distributed = z.strictObject({
  paths: z.record(z.string(), z.string()).describe('Path of the copy on each host'),
  sha256: z.string().describe('SHA-256 of the file on every host'),
  backups: z
    .array(backupView)
    .describe('Details from the manifest next to the snapshot; empty if there is none'),
  hashed: z.boolean().describe('True if the original snapshot included an integrity hash'),
  unknown: z.array(z.string()).describe('Warnings about what cannot be determined about the snapshot'),
})

export const snapshotDistribute = defineAction({
  name: 'snapshot.distribute',
  title: 'send the snapshot to the hosts',
  doc: 'Copies a snapshot to the work directories of several hosts and checks the SHA-256 of each copy. The worker decrypts and unpacks the snapshot in transit. The format (age, gzip, zlib, zip or zstd) is detected from the content. The maximum unpacked size is 32 GiB. If the snapshot has a manifest, the copies must match the manifest. A retry skips hosts that already have the snapshot. A later step of the same run with the same inputs reuses the copies.',
  effect: 'change',
  needs: ['workHost'],
  unattended: true,
  names: { host: 'location', to: 'host' },
  subject: ['cluster'],
  input,
  output: distributed,
  example: {
    cluster: 'demo',
    host: 'host-4',
    path: '/var/lib/quorate/backups/demo.db',
    to: ['host-1', 'host-2'],
  },
  timeoutMs: 4 * 60 * 60_000,
  preconditions: [snapshotDecryptable, roomForSnapshot],
  probe: async (asked, context) => {
    const noted = distributed.safeParse(await readSent(context, asked)).data
    const sizes = Object.entries(noted?.paths ?? {}).map(([host, path]) =>
      measureSize(context.host(host), path),
    )
    return (await Promise.all(sizes)).includes(undefined) ? undefined : noted
  },
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const found = await findSnapshot(context, cluster, asked)
    if ('is' in found) throw new ActionError(found.why)
    const isSourceOnly = !passesWorker(asked.host, found) && !asked.to.includes(asked.host)
    // Once the source's own copy is removed, a retry cannot send it again. An interim note has the result for that.
    const interim = { ...asked, discarding: true }
    const noted = isSourceOnly ? distributed.safeParse(await readSent(context, interim)).data : undefined
    const output =
      noted ??
      (await distribute(context, cluster, asked, found).catch(async (error: unknown) => {
        const { backup } = found
        // Only reading the original shows whether it is to blame. That records its damage.
        if (backup && !context.signal.aborted) await attempt(() => findBackupDefect(context, backup))
        throw error
      }))
    if (isSourceOnly) {
      await noteSent(context, interim, output)
      await discard(context.host(asked.host), context)
    }
    await noteSent(context, asked, output)
    return output
  },
})

async function distribute(context: ActionContext, cluster: Cluster, asked: Input, found: NamedSnapshot) {
  const { backup } = found
  const file = basename(asked.path).replace(/(\.(age|gz|zlib|zip|zst))+$/, '') || 'snapshot'
  const distribution = { ...asked, file, backup, bytesPerSecond: await findBandwidth(context, cluster) }
  const { first, isBare } = passesWorker(asked.host, found)
    ? await sendToFirst(context, cluster, distribution)
    : await copyOnSource(context, distribution)
  return {
    ...(await spread(context, first, distribution)),
    backups: manifestViews(backup),
    hashed: !isBare,
    unknown: unknownAbout({ backup, isBare }),
  }
}

const passesWorker = (host: string, { packings, isBare }: NamedSnapshot): boolean =>
  isNoHost(host) || packings.length > 0 || isBare

interface Distribution extends Input {
  /** The file name of the copies. */
  readonly file: string
  readonly backup: Backup | undefined
  readonly bytesPerSecond: number
}

/** Sends the snapshot to the first host only, because the worker may have the slowest connection. */
export async function sendToFirst(
  context: ActionContext,
  cluster: Cluster,
  { host, path, to: [target = ''], file, addHash, backup, bytesPerSecond }: Distribution,
) {
  const first = context.host(target)
  const place = { host: first, path: `${receivedDirectory(first, context)}/${file}` }
  const sha256 = backup?.manifest.sha256
  if (sha256 !== undefined && (await readDigest(first, place.path).catch(() => '')) === sha256)
    return { first, isBare: false }
  const files = readableAt(context, cluster.name, host)
  const where = files.label(path)
  let isBare = false
  const read = async function* () {
    const opened = await openSnapshot(files.read(path), where, () => decryption(cluster, where))
    try {
      const { content, databaseBytes } = opened
      if (databaseBytes === undefined) throw new ActionError(`${where} is not an etcd snapshot.`)
      yield* asSnapshot(content, { where, databaseBytes }, () => {
        isBare = true
        return addHash
      })
    } finally {
      await opened.close()
    }
  }
  await sendFile(
    {
      from: { files: { label: () => where, read }, path },
      bytesPerSecond,
      signal: context.signal,
      onProgress: (done) => context.progress({ text: `sending to ${target}`, done, unit: 'bytes' }),
      ...(sha256 !== undefined && { arrives: sha256 }),
    },
    place,
  )
  return { first, isBare }
}

export async function copyOnSource(context: ActionContext, { host, path, file }: Distribution) {
  const first = context.host(host)
  const argv = ['sh', '-c', copyHere, 'copy', path, receivedDirectory(first, context), file]
  await first.job(jobKey(context, 'here'), { argv }, { signal: context.signal })
  return { first, isBare: false }
}

/** Distributes the snapshot from the first host to the other hosts. */
export async function spread(
  context: ActionContext,
  source: RemoteHost,
  distribution: Omit<Distribution, 'cluster' | 'host' | 'addHash'>,
  directory = receivedDirectory,
) {
  const { path, to, file, backup, bytesPerSecond } = distribution
  const directoryOn = (host: string) => directory(context.host(host), context)
  const digestOn = (host: string) => readDigest(context.host(host), `${directoryOn(host)}/${file}`)
  const others = to.filter((target) => target !== source.name)
  // A copy that matches the manifest shows that its source does too, so the source is read only if necessary.
  const expected = others.length > 0 ? backup?.manifest.sha256 : undefined
  let ofSource = expected === undefined ? digestOn(source.name) : undefined
  const isIdentical = async (target: string) => {
    const found = await digestOn(target)
    return found === expected || found === (await (ofSource ??= digestOn(source.name)))
  }
  const copyTo = (target: string) =>
    copyAndCompare(
      {
        from: source,
        fromPath: directoryOn(source.name),
        to: context.host(target),
        toPath: directoryOn(target),
        key: jobKey(context, target),
        bytesPerSecond: Math.ceil(bytesPerSecond / others.length),
        signal: context.signal,
        onProgress: ({ phase, doneBytes: done, totalBytes: total }) =>
          context.progress({ text: `${target}: ${phase}`, done, total, unit: 'bytes' }),
      },
      () => isIdentical(target),
    )
  await waitForAll([ofSource, ...others.map(copyTo)])
  const sha256 = (await ofSource) ?? expected ?? ''
  if (backup && backup.manifest.sha256 !== sha256)
    throw new ActionError(
      `${path} on ${backup.host} does not match its manifest (SHA-256 ${sha256}, expected ${backup.manifest.sha256}). Choose another backup.`,
    )
  return { paths: Object.fromEntries(to.map((target) => [target, `${directoryOn(target)}/${file}`])), sha256 }
}

/** Links or, across file systems, copies a file into a directory. Arguments: file, directory, name of the copy. */
const copyHere = String.raw`${evenFunctions}${durableFunctions}
umask 077
[ -f "$1" ] || { echo "file $1 not found" >&2; exit 1; }
[ "$1" != "$2/$3" ] || exit 0
make_directory "$2" && rm -f "$2/$3.part" "$2/$3" || exit 1
if ln -L "$1" "$2/$3" 2>/dev/null; then flush_entry "$2/$3"
else (write_evenly "$2/$3.part") <"$1" && commit "$2/$3.part" "$2/$3"; fi
`

export const snapshotDiscard = defineAction({
  name: 'snapshot.discard',
  title: 'remove the copies of the snapshot',
  doc: 'Removes the copies that snapshot.distribute created in this run, and the data that etcd.restore.stage staged from them. The original snapshot is not removed, unless survivor.try took it and `survivor` is set.',
  effect: 'change',
  needs: ['workHost'],
  unattended: true,
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    hosts: z.array(z.string()).describe('The hosts that have a copy'),
    survivor: z
      .boolean()
      .default(false)
      .describe('Also remove the snapshot that survivor.try took in this run'),
  }),
  output: z.strictObject({
    removed: z.array(z.string()).describe('The removed directories, as HOST:DIRECTORY'),
  }),
  example: { cluster: 'demo', hosts: ['host-1', 'host-2'] },
  run: async ({ cluster, hosts, survivor }, context) => {
    const { etcd, managed } = clusterNamed(context.inventory, cluster)
    const removed = hosts.map(async (name) => {
      const layout = !managed && Object.hasOwn(etcd, name) ? etcd[name] : undefined
      const host = context.host(name)
      await discard(host, context, layout, survivor ? [survivorSnapshot(host, cluster, context)] : [])
      for (const directory of [receivedDirectory, editedDirectory])
        await revokeKeyFor(host, directory(host, context))
      return `${name}:${receivedDirectory(host, context)}`
    })
    return { removed: await waitForAll(removed) }
  },
})

export async function discard(
  host: RemoteHost,
  context: ActionContext,
  layout?: EtcdLayout,
  others: readonly string[] = [],
): Promise<void> {
  const own = receivedDirectory(host, context)
  // Earlier releases used one directory for all inventory hosts on a machine.
  const former = `${host.workDir}/restore/${plainName(context.run.key)}`
  const edited = editedDirectory(host, context)
  const copies = [own, `${own}.scratch`, `${own}.sent`, `${edited}.sent`, edited, former, ...others]
  const argv = layout ? discardArgv(context, layout, copies) : removeArgv(...copies)
  await host.job(jobKey(context, `discard.${host.name}`), { argv }, { signal: context.signal })
}
