import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { atMost } from '../../../common/at-most.ts'
import { ActionError } from '../../../common/failure.ts'
import { measureSize } from '../../../host/inspect/room.ts'
import { JobFailed } from '../../../host/ssh/job.ts'
import { redactedEnd } from '../../../common/redact/secrets.ts'
import { withinTime } from '../../../common/within-time.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { hashAt } from '../../access/client/hash-at.ts'
import { findEtcdctlAccess } from './etcdctl-access.ts'
import { defaultLocation, ownDirectory } from './destinations.ts'
import { transitIn } from './send-direct.ts'
import { revokeKeyFor } from '../../../host/copy/copy-key.ts'
import { durableFunctions, evenFunctions, plainName } from '../../../host/files/shell-functions.ts'
import { inShell, shellScript } from '../../../common/shell-script.ts'
import { authStateIn, readAuthState } from '../../access/database/auth-state.ts'
import { hex32, lineOf, snapshotFacts } from '../../access/database/snapshot-script.ts'
import { pipeTo } from '../../../host/ssh/streams.ts'
import { streamOf } from './unpack.ts'
import { clientUrl } from '../../../../dsl/etcd/layout.ts'
import { sha256Of } from '../../../common/sha256.ts'
import { readClusterTime } from './clock.ts'

/** A verified snapshot on the host that took it. */
export type TakenSnapshot = Awaited<ReturnType<typeof takeSnapshot>>

export interface SnapshotRequest {
  readonly cluster: Cluster
  /** Host of the member. */
  readonly from: string
  /** The host that takes the snapshot: the member's host or a spare. */
  readonly host: string
  /** Directory on that host for the snapshot. */
  readonly directory: string
  /** The end of the file name. */
  readonly tag: string
  /** Size of the member's database, for the free space check. */
  readonly dbSizeBytes: number
  readonly bytesPerSecond: number
  /** A snapshot of the member that is already on the host. */
  readonly received?: { readonly path: string; readonly begunAt: string }
  /** True to save the member's data even if it cannot catch up with its leader. */
  readonly mayLag?: boolean
}

/**
 * Saves a snapshot of a member to a directory on a host, as a remote job. The file is written under a temporary name,
 * verified and renamed to `CLUSTER-rREVISION-TAG.db`. A retry reuses the file from the first attempt.
 */
export async function takeSnapshot(context: ActionContext, taking: SnapshotRequest) {
  const { cluster, from, directory, dbSizeBytes, bytesPerSecond, tag } = taking
  const host = context.host(taking.host)
  const layout = layoutOn(cluster, from)
  const isOwn = taking.host === from
  const prefix = plainName(cluster.name)
  const received = taking.received?.path ?? `${directory}/${prefix}-${plainName(tag)}.received`
  const need = String(Math.ceil(snapshotBytes(dbSizeBytes) / 1024))
  const { binDir } = layoutOn(cluster, taking.host)
  const words = [binDir, clientUrl(layout), directory, prefix, plainName(tag), need, received]
  const more = [String(bytesPerSecond), layout.clientAddress ?? layout.address, String(layout.clientPort)]
  let begunAt = new Date((await readClusterTime(context, cluster)).ms).toISOString()
  // After this quorum read, the member has applied every previously acknowledged write.
  const reading = context.cluster(cluster.name).endpoint(from).readThroughQuorum({ signal: context.signal })
  const read = await (taking.mayLag ? ifAnswered(reading) : reading)
  const showSaved = (done: number) =>
    context.progress({ text: 'saving', done, total: dbSizeBytes, unit: 'bytes' })
  let job = ''
  const save = (
    part: readonly string[],
    { flags, login } = { flags: [] as readonly string[], login: '' },
  ) => {
    job = jobKey(context, [...(isOwn ? [] : [tag]), ...part].join('.') || undefined)
    return host.job(
      job,
      { argv: ['sh', '-c', script, 'backup', ...words, ...more, ...flags], stdin: `${login}\n${begunAt}\n` },
      { signal: context.signal, onOutput: (output) => reportSaved(output, showSaved) },
    )
  }
  const saveThroughWorker = async () => {
    await sendSnapshot(context, taking, received)
    return save(['received'])
  }
  const saveAnyWay = async () => {
    if (taking.received !== undefined && (await measureSize(host, received)) !== undefined) {
      ;({ begunAt } = taking.received)
      return save(['kept'])
    }
    const access = cluster.managed ? undefined : await findEtcdctlAccess(context, cluster, taking)
    if (access === undefined) return saveThroughWorker()
    return save([], access).catch((error: unknown) => {
      if (error instanceof JobFailed && turnedAway.test(error.said)) return saveThroughWorker()
      throw error
    })
  }
  const { stdout } = await saveAnyWay()
  const lines = stdout.split('\n').filter(Boolean)
  const facts = snapshotFacts(lines, host.name)
  // A retry reattaches to the first attempt's job and uses that job's start time. Earlier releases did not print the
  // start time.
  const takenAt = /^begun (.+)$/m.exec(stdout)?.[1] ?? begunAt
  const lags = Math.max(1, facts.revision) < (read?.revision ?? 0)
  if (cluster.managed?.loadBalanced && takenAt === begunAt && lags)
    throw new ActionError(
      'The load balancer chose a member that lags, so the snapshot is out of date. Try again.',
    )
  const [path, brief] = [lineOf(lines, 'file'), authStateIn(stdout)]
  const [keys, auth = brief] = await Promise.all([
    readKeysAt(context, taking, facts.revision),
    brief && !brief.users ? readAuthState(host, path) : undefined,
  ])
  return { ...facts, takenAt, path, job, ...keys, ...(auth && { auth }) }
}

/** Returns the space to reserve for a snapshot, allowing for database growth. */
export const snapshotBytes = (dbSizeBytes: number): number => Math.ceil(dbSizeBytes * 1.1) + 16 * 1024 * 1024

/** Returns a short tag for a file name that is the same for every attempt at this step. */
export const tagOf = (context: ActionContext, part?: string): string =>
  sha256Of(jobKey(context, part)).slice(0, 10)

/**
 * Queries the member for the key count and hash at a revision. They are -1 and "" if the revision has been compacted.
 * A drill compares the restored data against them.
 */
async function readKeysAt(
  { cluster: etcd, signal }: ActionContext,
  { cluster, from, dbSizeBytes }: SnapshotRequest,
  revision: number,
) {
  const endpoint = etcd(cluster.name).endpoint(from)
  const options = { signal, dbSizeBytes }
  // A running etcd starts at revision 1, but the snapshot of a cluster without keys has revision 0.
  const at = Math.max(1, revision)
  const [counted, hashed] = await Promise.all([
    ifAnswered(endpoint.count(Buffer.alloc(0), at, options)),
    ifAnswered(hashAt(endpoint, at, options)),
  ])
  return {
    keys: counted?.keys ?? -1,
    kvHash: hashed ? hex32(hashed.hash) : '',
    compactRevision: hashed?.compactRevision ?? 0,
  }
}

/** Matches authentication errors. A member's own certificate may not map to an etcd user who can take snapshots. */
const turnedAway = /auth: |etcdserver: (user name (is empty|not found)|permission denied)/

/** Writes a member's snapshot to a file on a host, using the worker's credentials. `script` verifies the file. */
async function sendSnapshot(
  context: ActionContext,
  { cluster, from, host: name, bytesPerSecond }: SnapshotRequest,
  file: string,
): Promise<void> {
  const { signal } = context
  const failures: unknown[] = []
  const read = () => {
    const snapshot = context.cluster(cluster.name).endpoint(from).snapshot({ signal })
    return streamOf(atMost(bytesPerSecond, snapshot)).on('error', (error) => failures.push(error))
  }
  const write = ['sh', '-c', receiveScript, 'receive', file]
  const sent = pipeTo(context.host(name), `the snapshot of the member on ${from}`, write, read, signal)
  const { code, stderr } = await sent.catch((error: unknown) => Promise.reject(failures[0] ?? error))
  if (failures.length > 0) throw failures[0]
  if (code !== 0) throw new ActionError(`Could not write ${file} on ${name}: ${redactedEnd(stderr, 500)}`)
}

/** Writes stdin to a file. Argument: path. */
const receiveScript = `${evenFunctions}${durableFunctions}
umask 077
make_directory "$(dirname "$1")" && (write_evenly "$1") && flush_entry "$1" || { rm -f "$1"; exit 1; }`

/** Reports the last byte count in the output of `save_snapshot`. */
export function reportSaved(output: string, report: (bytes: number) => void): void {
  const [, bytes] = [...output.matchAll(/^saved (\d+)\n/gm)].at(-1) ?? []
  if (bytes !== undefined) report(Number(bytes))
}

/**
 * Removes snapshots without a manifest that failed attempts left on some hosts. This is safe
 * because only one run at a time works on a cluster, so no other run is about to write the manifest. Unreachable hosts
 * are skipped until the next backup.
 */
export async function forgetLeftovers(context: ActionContext, cluster: Cluster, hosts: readonly string[]) {
  await Promise.all(
    [...new Set(hosts)].map(async (name) => {
      const host = context.host(name)
      const own = ownDirectory(host)
      const transits = [...new Set([own, defaultLocation(cluster, host).directory])].map((directory) =>
        transitIn(directory, cluster.name),
      )
      const each = (verb: string) =>
        inShell('leftovers', leftoversScript, own, plainName(cluster.name), verb, ...transits)
      const removed = withinTime(
        { ms: 15_000, signal: context.signal },
        async (signal) => {
          const { stdout } = await host.exec({
            argv: each('echo'),
            reads: true,
            privileged: true,
            timeoutMs: 15_000,
          })
          if (stdout === '') return
          for (const transit of transits.filter((one) => stdout.includes(one)))
            await revokeKeyFor(host, transit)
          await host.job(jobKey(context, 'leftovers'), { argv: each('remove_entry') }, { signal })
        },
        () => new ActionError(`${name} did not remove leftover snapshots within 15 s.`),
      )
      await removed.catch(() => undefined)
    }),
  )
}

/**
 * Arguments: directory, prefix, the command for each leftover, the directories of interrupted transfers. A step's tag is
 * ten characters long.
 */
const leftoversScript = String.raw`${durableFunctions}
directory=$1 prefix=$2 verb=$3
shift 3
for transit; do [ ! -d "$transit" ] || "$verb" "$transit"; done
cd -- "$directory" 2>/dev/null || exit 0
tag=??????????
for file in "$prefix"-$tag.unverified "$prefix"-$tag.unverified.part "$prefix"-$tag.received "$prefix"-r????????????-$tag.db; do
  [ ! -f "$file" ] || [ -f "$file.json" ] || "$verb" "$file"
done
`

const script = shellScript('etcd/backup/snapshots/take-snapshot.sh')
