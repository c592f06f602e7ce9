import { createHash } from 'node:crypto'
import { z } from 'zod'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import { plainName } from '../../host/files/shell-functions.ts'
import { findBandwidth } from '../backup/bandwidth.ts'
import { prepareEtcdctlOn } from '../backup/etcdctl-access.ts'
import { noneReceived, receivedSnapshot } from '../backup/received.ts'
import { canKeepOn } from '../backup/spare-for-backup.ts'
import { ownDirectory } from '../backup/store.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { RefusedError } from '../../common/failure.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { ifAnswered } from '../client/errors.ts'
import { layoutOn } from '../client/look-up.ts'
import { copyAhead, copyExactly, type CopyRequest } from '../../host/copy/copy.ts'
import type { CopyProgress } from '../../host/copy/copy-transfer.ts'
import { UnfitDirectory } from '../../host/copy/copy-manifest.ts'
import { externalWalDir } from '../../host/files/names.ts'
import { findStaging } from '../../host/files/places.ts'
import { sealedSegments } from '../host/wal-sealed.ts'
import { logsAlike, sourceClosed, sourceUsable, targetUsable } from './copy-preconditions.ts'
import { databaseFile, hasDatabase, receiveDatabase } from './database.ts'

export const copy = defineAction({
  name: 'dir.copy',
  title: 'copy the data directory',
  doc: "Copies a host's data directory to DATADIR.quorate-RUN on another host, or to DATADIR/.quorate-RUN if the data directory there is a mount point. A separate write-ahead log directory is copied the same way. Only blocks that differ are sent, so a copy can be repeated or resumed. If `exact` is false, the source can be in use and the running member sends its database as it would for a backup; the only purpose of such a copy is to speed up the exact copy that follows. If `exact` is true, etcd must be stopped on the source. Both directories then end up identical except for the database that the member sent. etcd brings that database up to date from the WAL at startup.",
  effect: 'change',
  subject: ['to', 'from'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster that the data belongs to'),
    from: z.string().describe('The host to copy from'),
    to: z.string().describe('The host to copy to'),
    exact: z.boolean().describe('Make an identical copy; etcd must be stopped on the source'),
    keepSnapshot: z
      .boolean()
      .default(false)
      .describe(
        'Retain the snapshot that the member sends, so that etcd.backup can use it. Applies only if `exact` is false and the host can store a backup',
      ),
  }),
  output: z.strictObject({
    path: z.string().describe('The path of the copy'),
    files: z.int().describe('Number of files in the source'),
    bytesTotal: z.int().describe('Size of the source in bytes'),
    bytesSent: z.int().describe('Bytes sent'),
    digest: z
      .string()
      .describe(
        'The SHA-256 of the file names, modes, sizes and contents, excluding a database sent by the member. Empty unless the copy is exact',
      ),
    via: z.string().describe('"direct" from host to host, or "relay" through the worker'),
    viaBecause: z.string().describe('The reason for "relay"; otherwise ""'),
    durationMs: z.int().describe('Duration in milliseconds'),
    snapshot: receivedSnapshot.describe(
      'The value to pass as the `received` input of etcd.backup. Applies only if keepSnapshot is set',
    ),
  }),
  example: { cluster: 'demo', from: 'host-1', to: 'host-4', exact: true },
  complete: (given) => ({ snapshot: noneReceived, ...given }),
  timeoutMs: 4 * 60 * 60_000,
  preconditions: [logsAlike, sourceUsable, sourceClosed, targetUsable],
  run: async ({ cluster: name, from, to, exact, keepSnapshot }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const [source, target] = [layoutOn(cluster, from), layoutOn(cluster, to)]
    const { data: toPath, log: toLog } = await findStaging(context.host(to), target, context.run)
    const route = { from: context.host(from), fromPath: source.dataDir, to: context.host(to), toPath }
    const bytesPerSecond = await findBandwidth(context, cluster)
    const copyDirectory = (request: CopyRequest) =>
      exact ? copyExactly(request) : copyAhead(request, sealedSegments)
    const copyPart = (fromPath: string, path: string, { part, keeps = [] }: Part = {}) =>
      copyDirectory({
        from: context.host(from),
        fromPath,
        to: context.host(to),
        toPath: path,
        key: jobKey(context, part),
        keeps: exact ? keeps : [...keeps, ...spareSegments],
        bytesPerSecond,
        signal: context.signal,
        onProgress: (progress) => context.progress(shown(progress)),
      }).catch(asRefusal)
    const copyData = (keeps: readonly string[]) => copyPart(source.dataDir, toPath, { keeps })
    const copyRunning = async () => {
      const endpoint = context.cluster(name).endpoint(from)
      const [access, kept] = await Promise.all([
        prepareEtcdctlOn(context, cluster, { from, host: to }),
        keepSnapshot ? findFileToKeep(context, cluster, { from, to }) : '',
      ])
      const member = { endpoint, access, layout: source, binDir: target.binDir, bytesPerSecond, kept }
      const begunAt = new Date().toISOString()
      const now = keepSnapshot
        ? await ifAnswered(endpoint.readThroughQuorum({ signal: context.signal }))
        : undefined
      const copying = copyData([databaseFile])
      // Two concurrent transfers would use twice the bandwidth limit.
      if (bytesPerSecond > 0) await copying
      const [place, others] = await Promise.all([receiveDatabase(member, route, context.signal), copying])
      if (!place) return { ...(await copyData([])), snapshot: noneReceived }
      await place()
      return {
        ...others,
        snapshot:
          kept === '' || !now
            ? noneReceived
            : { from, host: to, path: kept, begunAt, revision: now.revision },
      }
    }
    const data = exact
      ? { ...(await copyData((await hasDatabase(route)) ? [databaseFile] : [])), snapshot: noneReceived }
      : await copyRunning()
    const { files, bytesTotal, bytesSent, digest, via, viaBecause = '', durationMs, snapshot } = data
    const way = { path: toPath, via, viaBecause, snapshot }
    const apart = externalWalDir(source)
    if (apart === undefined) return { ...way, files, bytesTotal, bytesSent, digest, durationMs }
    const log = await copyPart(apart, toLog, { part: 'log' })
    return {
      ...way,
      files: files + log.files,
      bytesTotal: bytesTotal + log.bytesTotal,
      bytesSent: bytesSent + log.bytesSent,
      digest: exact ? createHash('sha256').update(`${digest}${log.digest}`).digest('hex') : digest,
      durationMs: durationMs + log.durationMs,
    }
  },
})

/**
 * Returns the path at which to keep the snapshot, or "" if the new host cannot store a backup. If the snapshot is never
 * used, the next backup on that host removes it.
 */
async function findFileToKeep(
  context: ActionContext,
  cluster: Cluster,
  { from, to }: Readonly<Record<'from' | 'to', string>>,
): Promise<string> {
  const endpoint = context.cluster(cluster.name).endpoint(from)
  const status = await ifAnswered(endpoint.status({ signal: context.signal }))
  if (!status || !(await canKeepOn(context, cluster, to, status))) return ''
  const tag = createHash('sha256').update(jobKey(context)).digest('hex').slice(0, 10)
  return `${ownDirectory(context.host(to))}/${plainName(cluster.name)}-${tag}.received`
}

/** Converts an unusable directory to a refusal. The directory may have changed since the preconditions were checked. */
function asRefusal(error: unknown): never {
  if (!(error instanceof UnfitDirectory)) throw error
  throw new RefusedError(error.message, { precondition: 'copy-source-sound' })
}

/**
 * A running member preallocates one of these empty files as its next WAL segment, and removes it when it stops.
 * Source: etcd 3.4 to 3.7, wal/file_pipeline.go.
 */
const spareSegments = ['0.tmp', '1.tmp'].flatMap((name) => [name, `member/wal/${name}`])

interface Part {
  readonly part?: string
  readonly keeps?: readonly string[]
}

function shown({ phase, doneBytes, totalBytes }: CopyProgress) {
  return { text: phase, done: doneBytes, total: totalBytes, unit: 'bytes' as const }
}
