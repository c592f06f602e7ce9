import { z } from 'zod'
import { type ActionContext, defineAction } from '../../../engine/action/action.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { ActionError, RefusedError } from '../../../common/failure.ts'
import { drillPossible, programsInstalled } from './preconditions.ts'
import { runThrowaway, throwawayFacts } from '../../access/temporary/throwaway.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { plainName } from '../../../host/files/shell-functions.ts'
import { lineOf, snapshotFacts } from '../../access/database/snapshot-script.ts'
import { findBackups } from '../../backup/snapshots/store.ts'
import { backupLocations } from '../../backup/snapshots/destinations.ts'
import type { BackupManifest } from '../../backup/snapshots/manifest.ts'
import { etcdHost, type EtcdHost } from '../../access/host/etcd-host.ts'
import { countOf } from '../../../../dsl/util/text.ts'
import { needsBesides } from '../../backup/verdict/needs.ts'
import { recordDefect, withdrawDefects } from '../../backup/snapshots/checks.ts'
import { directoryOf } from '../../backup/snapshots/files.ts'
import { openToken, tokenFits, tokenDecryptable } from '../../backup/snapshots/server-token.ts'
import { withScratchEtcd } from '../../access/temporary/scratch.ts'
import { sha256Of } from '../../../common/sha256.ts'
import { receivedDirectory } from '../../access/host/places.ts'

export const backupDrill = defineAction({
  name: 'backup.drill',
  title: 'test a backup by restoring it',
  doc: "Restores a decrypted backup to a temporary directory on a host and starts a temporary single-member etcd from it. Compares the revision, key count and key hash with the backup's manifest, and a sample of keys with the running cluster. Checks that a saved server token matches the data. Removes the restored data afterwards. A failure is recorded with the backup. Does not change the cluster.",
  effect: 'change',
  needs: ['workHost'],
  unattended: true,
  subject: ['host', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster that the backup belongs to'),
    host: z.string().describe('The host to restore it on'),
    path: z.string().describe('Path of the decrypted snapshot on that host'),
    sha256: z.string().describe('SHA-256 of the snapshot, used to find its manifest'),
    sample: z
      .int()
      .min(0)
      .max(500)
      .default(50)
      .describe('Number of keys to compare with the running cluster'),
    isFallback: z
      .boolean()
      .default(false)
      .describe('Set if a newer backup is unusable, so that the drill does not count as passed'),
  }),
  output: z.strictObject({
    ok: z.boolean().describe('True if no differences were found'),
    isFallback: z.boolean().default(false).describe('The same as the input'),
    problems: z.array(z.string()).describe('The differences found'),
    notCompared: z.array(z.string()).describe('Comparisons that were skipped and why'),
    needs: z.array(z.string()).describe('What a restore onto new hosts needs besides this backup'),
    revision: z.int().describe('Revision of the restored data'),
    keys: z.int().describe('Number of keys in the restored data'),
    kvHash: z.string().describe('Hash of the keys at that revision'),
    sampled: z.int().describe('Number of keys that were compared with the running cluster'),
    version: z.string().describe('The etcd version that ran on the restored data'),
  }),
  example: { cluster: 'demo', host: 'host-4', path: '/var/lib/quorate/restore/demo.db', sha256: '9f86d081…' },
  timeoutMs: 2 * 60 * 60_000,
  preconditions: [loginReadable, tokenDecryptable, programsInstalled, drillPossible],
  run: async ({ cluster: name, host: hostName, path, sha256, sample, isFallback }, context) => {
    const place = etcdHost({ cluster: name, host: hostName }, context)
    const { cluster, remote: host } = place
    // If the host dies during the drill, snapshot.discard removes this directory.
    const notes = `${receivedDirectory(host, context)}/drill`
    const directory = `${notes}/${plainName(jobKey(context))}.restored`
    const lines = await runThrowaway(place, {
      notes,
      part: 'drill',
      script: drillScript,
      words: [path, directory, String(sample)],
      limitMs: 2 * 60 * 60_000,
    })
    const restored = throwawayFacts(lines, hostName)
    const file = snapshotFacts(lines, hostName)
    if (file.sha256 !== sha256)
      throw new RefusedError(
        `${path} on ${hostName} is not the expected snapshot (SHA-256 ${file.sha256}, expected ${sha256}).`,
        { precondition: 'drill-possible' },
      )
    const { backups, checks = [] } = await findBackups(context, name, backupLocations(cluster, context))
    const copies = backups.filter((each) => each.manifest.sha256 === sha256)
    const manifest = copies[0]?.manifest
    const judged = judgeAgainstManifest(restored, file.revision, manifest)
    const live = await compareWithCluster(context, name, restored.revision, sampledKeys(lines))
    const problems = [...judged.problems, ...live.problems, ...(await checkToken(place, path, manifest))]
    const failed = checks.filter(({ record }) => record.result === 'failed' && record.file === manifest?.file)
    if (problems.length === 0) await withdrawDefects(context, failed)
    for (const { manifest: saved, ...copy } of problems.length > 0 ? copies : []) {
      // The record is not encrypted, so it names no keys.
      const why =
        judged.problems.join(' ') || 'Its keys or its server token differ from those of the cluster.'
      const where = { host: copy.host, directory: directoryOf(copy.path) }
      await recordDefect(context, where, { cluster: name, file: saved.file, result: 'failed', why })
    }
    const notCompared = [...judged.notCompared, ...live.notCompared]
    const { revision, keys, kvHash, version } = restored
    const data = { revision, keys, kvHash, version, needs: needsBesides(manifest, cluster) }
    return { ok: problems.length === 0, isFallback, problems, notCompared, sampled: live.sampled, ...data }
  },
})

async function checkToken(
  { cluster, context, name: host }: EtcdHost,
  path: string,
  manifest?: BackupManifest,
) {
  if (!manifest?.token)
    return manifest && cluster.managed?.saveToken
      ? ['The backup lacks the server token. Run etcd-backup, which saves it or says why it cannot.']
      : []
  const token = await openToken(cluster, manifest.token)
  const fits = await withScratchEtcd(context, { cluster, host, path }, ({ endpoint }) =>
    tokenFits(token, endpoint.keyspace(context.signal)),
  )
  return fits ? [] : ['The saved server token does not match the snapshot.']
}

type DataFacts = Pick<BackupManifest, 'revision' | 'keys' | 'kvHash' | 'compactRevision'>

/** Compares revisions. A running etcd starts at revision 1, but the snapshot of a cluster without keys has revision 0. */
const isSame = (running: number, written: number): boolean => running === Math.max(1, written)

/** Compares the restored data with the snapshot file and with the manifest of the backup. */
export function judgeAgainstManifest(
  restored: DataFacts,
  fileRevision: number,
  manifest: DataFacts | undefined,
) {
  const problems: string[] = []
  const notCompared: string[] = []
  const { revision, keys, kvHash, compactRevision } = restored
  if (!isSame(revision, fileRevision))
    problems.push(`The restored backup has revision ${revision}, but the snapshot file has ${fileRevision}.`)
  if (!manifest) return { problems, notCompared: ['The backup has no manifest to compare with.'] }
  if (!isSame(revision, manifest.revision))
    problems.push(
      `The restored backup has revision ${revision}, but its manifest records ${manifest.revision}.`,
    )
  if (manifest.keys < 0) notCompared.push('The manifest does not record the key count.')
  else if (keys !== manifest.keys)
    problems.push(
      `The restored backup has ${countOf(keys, 'key')}, but its manifest records ${manifest.keys}.`,
    )
  if (manifest.kvHash === '') notCompared.push('The manifest does not record the key hash.')
  else if (compactRevision !== manifest.compactRevision)
    notCompared.push(
      `The cluster was compacted during the backup (compact revision ${manifest.compactRevision} in the cluster, ${compactRevision} in the backup), so the hashes cannot be compared.`,
    )
  else if (kvHash !== manifest.kvHash)
    problems.push(`The restored keys have hash ${kvHash}, but the manifest records ${manifest.kvHash}.`)
  return { problems, notCompared }
}

const sampleAnswer = z.object({
  kvs: z.array(z.object({ key: z.string(), mod_revision: z.number(), version: z.number() })).default([]),
})

function sampledKeys(lines: readonly string[]) {
  const { kvs } = sampleAnswer.parse(JSON.parse(lineOf(lines, 'sample') || '{}'))
  const digests = lineOf(lines, 'digests').split(' ').filter(Boolean)
  return kvs.map(({ key, mod_revision, version }, at) => ({
    key: Buffer.from(key, 'base64'),
    modRevision: mod_revision,
    version,
    /** SHA-256 of the base64-encoded value; only set for the first 50 keys. The value itself never leaves the host. */
    digest: digests[at],
  }))
}

/** Compares sampled keys with the running cluster. Skips keys that were deleted or written after the backup. */
async function compareWithCluster(
  context: ActionContext,
  name: string,
  revision: number,
  keys: ReturnType<typeof sampledKeys>,
) {
  const problems: string[] = []
  let sampled = 0
  try {
    const endpoint = await findHealthyEndpoint(context, name)
    for (const { key, modRevision, version, digest } of keys) {
      const now = await endpoint.key(key, 0, { signal: context.signal })
      if (!now || now.modRevision > revision) continue
      sampled += 1
      if (now.modRevision !== modRevision || now.version !== version)
        problems.push(
          `Key ${JSON.stringify(key.toString())} was written at revision ${now.modRevision} in the cluster but at ${modRevision} in the backup.`,
        )
      else if (digest !== undefined && sha256Of(Buffer.from(now.value).toString('base64')) !== digest)
        problems.push(
          `Key ${JSON.stringify(key.toString())} has different values in the backup and in the cluster, although it has not been written since the backup.`,
        )
    }
    return { problems, notCompared: [], sampled }
  } catch (error) {
    if (!(error instanceof ActionError)) throw error
    return { problems, notCompared: [`The running cluster could not be read: ${error.message}`], sampled }
  }
}

const drillScript = shellScript('etcd/recovery/restore/drill.sh')
