import { createHash } from 'node:crypto'
import { z } from 'zod'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { servingEndpoint } from '../inspect/serving-endpoint.ts'
import { EtcdError } from '../client/errors.ts'
import { ActionError, RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { drillPossible, programsInstalled } from './preconditions.ts'
import { receivedIn } from './received-copies.ts'
import { runThrowaway } from './throwaway.ts'
import { type ThrowawayFacts, throwawayFacts } from './throwaway-answers.ts'
import { shellScript } from '../../common/shell-script.ts'
import { jobKey } from '../../engine/action/job-key.ts'
import { readLogin, loginReadable } from '../backup/etcdctl-access.ts'
import { plainName } from '../../host/files/shell-functions.ts'
import { lineOf, snapshotFacts } from '../backup/snapshot-script.ts'
import { findBackups, backupPlaces } from '../backup/store.ts'

export const backupDrill = defineAction({
  name: 'backup.drill',
  title: 'prove a backup by restoring it',
  doc: "Restores a decrypted backup to a temporary directory on a host and starts a throw-away etcd with it, on loopback and as its own cluster. Compares revision, number of keys and hash of the keys with the backup's manifest, and a sample of keys with the running cluster. Removes the restored data afterwards. Does not change the cluster.",
  effect: 'change',
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster whose backup it is'),
    host: z.string().describe('The host to restore it on'),
    path: z.string().describe('Path of the decrypted snapshot on that host'),
    sha256: z.string().describe('SHA-256 of the snapshot, by which its manifest is found'),
    sample: z
      .int()
      .min(0)
      .max(500)
      .default(50)
      .describe('Number of keys to compare with the running cluster'),
  }),
  output: z.strictObject({
    ok: z.boolean().describe('No comparison found a difference'),
    problems: z.array(z.string()).describe('The differences, one sentence each'),
    notCompared: z
      .array(z.string())
      .describe('Comparisons that were not possible, with the reason, one sentence each'),
    revision: z.int().describe('Revision of the restored data'),
    keys: z.int().describe('Number of keys in the restored data'),
    kvHash: z.string().describe('Hash of its keys at that revision'),
    sampled: z.int().describe('Number of keys that were compared with the running cluster'),
    version: z.string().describe('Version of the etcd that ran on the restored data'),
  }),
  example: { cluster: 'demo', host: 'host-4', path: '/var/lib/quorate/restore/demo.db', sha256: '9f86d081…' },
  timeoutMs: 2 * 60 * 60_000,
  preconditions: [loginReadable, programsInstalled, drillPossible],
  run: async ({ cluster: name, host: hostName, path, sha256, sample }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const layout = layoutOn(cluster, hostName)
    const host = context.host(hostName)
    // If the host dies during the drill, snapshot.discard removes this directory.
    const notes = `${receivedIn(host, context)}/drill`
    const directory = `${notes}/${plainName(jobKey(context))}.restored`
    const lines = await runThrowaway(context, {
      host,
      layout,
      notes,
      part: 'drill',
      script: drillScript,
      words: [path, directory, String(sample)],
      login: await readLogin(cluster),
      limitMs: 2 * 60 * 60_000,
    })
    const restored = throwawayFacts(lines, hostName)
    const file = snapshotFacts(lines, hostName)
    if (file.sha256 !== sha256)
      throw new RefusedError(
        `${path} on ${hostName} is another snapshot (SHA-256 ${file.sha256}, expected ${sha256}).`,
        { precondition: 'drill-possible' },
      )
    const { backups } = await findBackups(context, name, backupPlaces(cluster, context))
    const manifest = backups.find((each) => each.manifest.sha256 === sha256)?.manifest
    const judged = judgeAgainstManifest(restored, file.revision, manifest)
    const live = await compareWithCluster(context, name, restored.revision, sampledKeys(lines))
    const problems = [...judged.problems, ...live.problems]
    const { revision, keys, kvHash, version } = restored
    return {
      ok: problems.length === 0,
      problems,
      notCompared: [...judged.notCompared, ...live.notCompared],
      revision,
      keys,
      kvHash,
      sampled: live.sampled,
      version,
    }
  },
})

interface Judged {
  readonly problems: readonly string[]
  readonly notCompared: readonly string[]
}

type DataFacts = Pick<ThrowawayFacts, 'revision' | 'keys' | 'kvHash' | 'compactRevision'>

/** Compares revisions. A running etcd starts at revision 1, but the snapshot of a cluster without keys has revision 0. */
const isSame = (running: number, written: number): boolean => running === Math.max(1, written)

/** Compares the restored data with the snapshot file and with the manifest of the backup. Pure. */
export function judgeAgainstManifest(
  restored: DataFacts,
  fileRevision: number,
  manifest: DataFacts | undefined,
): Judged {
  const problems: string[] = []
  const notCompared: string[] = []
  const { revision, keys, kvHash, compactRevision } = restored
  if (!isSame(revision, fileRevision))
    problems.push(`The restored backup has revision ${revision}, and the file says ${fileRevision}.`)
  if (!manifest) return { problems, notCompared: ['The backup has no manifest to compare with.'] }
  if (!isSame(revision, manifest.revision))
    problems.push(`The restored backup has revision ${revision}, and its manifest says ${manifest.revision}.`)
  if (manifest.keys < 0) notCompared.push('The manifest does not say how many keys the backup has.')
  else if (keys !== manifest.keys)
    problems.push(`The restored backup has ${keys} keys, and its manifest says ${manifest.keys}.`)
  if (manifest.kvHash === '') notCompared.push('The manifest does not say the hash of the keys.')
  else if (compactRevision !== manifest.compactRevision)
    notCompared.push(
      `The cluster was compacted during the backup (to ${manifest.compactRevision}, the backup to ${compactRevision}), so the hashes cannot be compared.`,
    )
  else if (kvHash !== manifest.kvHash)
    problems.push(`The restored keys have the hash ${kvHash}, and its manifest says ${manifest.kvHash}.`)
  return { problems, notCompared }
}

interface SampledKey {
  readonly key: Buffer
  /** SHA-256 of the value in base64; missing after the first 50 keys. The value itself does not leave the host. */
  readonly digest: string | undefined
  readonly modRevision: number
  readonly version: number
}

const sampleAnswer = z.object({
  kvs: z.array(z.object({ key: z.string(), mod_revision: z.number(), version: z.number() })).default([]),
})

function sampledKeys(lines: readonly string[]): readonly SampledKey[] {
  const { kvs } = sampleAnswer.parse(JSON.parse(lineOf(lines, 'sample') || '{}'))
  const digests = lineOf(lines, 'digests').split(' ').filter(Boolean)
  return kvs.map(({ key, mod_revision, version }, at) => ({
    key: Buffer.from(key, 'base64'),
    modRevision: mod_revision,
    version,
    digest: digests[at],
  }))
}

/** Compares sampled keys with the running cluster. Skips the keys that were deleted, or written after the backup. */
async function compareWithCluster(
  context: ActionContext,
  name: string,
  revision: number,
  keys: readonly SampledKey[],
): Promise<Judged & { readonly sampled: number }> {
  const problems: string[] = []
  let sampled = 0
  try {
    const endpoint = await servingEndpoint(context, name)
    for (const { key, modRevision, version, digest } of keys) {
      const now = await endpoint.key(key, 0, { signal: context.signal })
      if (!now || now.modRevision > revision) continue
      sampled += 1
      if (now.modRevision !== modRevision || now.version !== version)
        problems.push(
          `The key ${JSON.stringify(key.toString())} was written at revision ${now.modRevision} in the cluster and at ${modRevision} in the backup.`,
        )
      else if (digest !== undefined && digestOf(now.value) !== digest)
        problems.push(
          `The key ${JSON.stringify(key.toString())} has different values in the backup and in the cluster, though it was not written since.`,
        )
    }
    return { problems, notCompared: [], sampled }
  } catch (error) {
    if (!(error instanceof EtcdError) && !(error instanceof ActionError)) throw error
    return { problems, notCompared: [`The running cluster could not be read: ${error.message}`], sampled }
  }
}

const digestOf = (value: Uint8Array): string =>
  createHash('sha256').update(Buffer.from(value).toString('base64')).digest('hex')

const drillScript = shellScript('etcd/restore/drill.sh')
