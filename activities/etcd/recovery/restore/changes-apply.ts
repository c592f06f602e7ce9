import { z } from 'zod'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import { yes } from '../../../common/answer.ts'
import { ActionError, attempt } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { type ActionContext, defineAction, type Precondition } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { plainName, removeArgv } from '../../../host/files/shell-functions.ts'
import { decryption } from '../../backup/snapshots/age.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { hostFiles } from '../../backup/snapshots/files.ts'
import type { BackupManifest } from '../../backup/snapshots/manifest.ts'
import { readManifest } from '../../backup/snapshots/store.ts'
import { revisionOf } from '../../backup/continuous/chain.ts'
import { changesOf, earlierPoint } from '../../backup/continuous/changes-of.ts'
import { restorePoint } from '../../backup/continuous/point.ts'
import type { EtcdEndpoint } from '../../access/client/cluster.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { programsInstalled, roomForScratch } from './preconditions.ts'
import { replay, type Replayed } from './replay.ts'
import { scratchLimitMs, withRestartedScratchEtcd } from '../../access/temporary/scratch.ts'
import { checkAsPrecondition } from '../../../common/answer-of.ts'
import { problemsOf } from '../../../common/problems.ts'
import { receivedDirectory } from '../../access/host/places.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster that the backup belongs to'),
  host: z.string().describe('The host to work on'),
  path: z
    .string()
    .describe("Path of the run's copy of the snapshot on that host. The copy is removed afterwards"),
  point: restorePoint.describe('The target restore point, from backup.point'),
  orEarlier: z
    .boolean()
    .default(false)
    .describe(
      'Stop before an unusable segment instead of failing. A segment is unusable if no backup destination has an intact copy',
    ),
  sample: z
    .int()
    .min(0)
    .max(500)
    .default(0)
    .describe(
      'Number of recently changed keys to compare with the running cluster, in addition to the key count',
    ),
})

type Applying = z.output<typeof input>

export const changesDecryptable: Precondition<Pick<Applying, 'cluster' | 'point'>> = {
  name: 'snapshot-decryptable',
  requires: 'If the backups are encrypted, the inventory specifies the identity that decrypts them.',
  inputs: ['cluster', 'point'],
  check: async ({ cluster: name, point }, { inventory }) => {
    const cluster = clusterNamed(inventory, name)
    if (point.changesPath === '' || cluster.backup?.recipients.length === 0) return yes
    return checkAsPrecondition(() => decryption(cluster, point.changesPath))
  },
}

export const changesApply = defineAction({
  name: 'changes.apply',
  title: 'apply changes to the snapshot',
  doc: 'Creates a snapshot of a later state: starts a temporary etcd from the snapshot, applies the changes from the continuous backup and saves the result. Keys, values and leases are preserved. Keys that were written after the snapshot or that have a lease get different revisions and versions. Does not change the cluster.',
  effect: 'change',
  needs: ['workHost'],
  unattended: true,
  subject: ['host', 'cluster'],
  input,
  output: z.strictObject({
    path: z
      .string()
      .describe(
        'Path of the new snapshot on that host. Its manifest records the revision that it represents',
      ),
    keys: z.int().describe('Number of keys in the new snapshot'),
    point: restorePoint.describe('The restore point that was reached'),
    refusesLogin: z
      .boolean()
      .describe("True if the snapshot is known to reject the inventory's user or password"),
    problems: z.array(z.string()).describe('Differences from the running cluster'),
    notCompared: z.array(z.string()).describe('Reasons why the comparison was not possible'),
  }),
  example: {
    cluster: 'demo',
    host: 'host-4',
    path: '/var/lib/quorate/restore/demo.db',
    point: {
      host: '@offsite',
      path: 'demo.db',
      clusterId: 'c1a5',
      takenAt: '2027-03-01T00:00:00.000Z',
      snapshotRevision: 1200,
      changesHost: '@offsite',
      changesPath: 'demo.changes/1803859100000-c1a5-1100',
      revision: 5400,
      wholeUntil: '2027-03-01T02:00:30.000Z',
      text: '',
      problems: [],
    },
  },
  timeoutMs: scratchLimitMs,
  preconditions: [loginReadable, changesDecryptable, programsInstalled, roomForScratch],
  probe: async (asked, context) => {
    const files = hostFiles(context.host(asked.host), context.signal)
    const path = resultOf(asked, context)
    const made = await readManifest(files, `${path}.json`)
    if (!made) return undefined
    const notCompared = asked.sample > 0 ? ['An earlier attempt already applied the changes.'] : []
    const why = 'A later segment is unusable.'
    const point = earlierPoint(asked.point, made.revision, Date.parse(made.takenAt), why)
    return { path, point, keys: made.keys, refusesLogin: false, problems: [], notCompared }
  },
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const made = (await apply(context, cluster, asked, 0)) ?? (await apply(context, cluster, asked, 3600))
    if (made === undefined)
      throw new ActionError('Leases expired while the changes were being applied. Try again.')
    const [host, path] = [context.host(asked.host), resultOf(asked, context)]
    const { manifest, ...compared } = made
    await hostFiles(host, context.signal).put(`${path}.json`, Buffer.from(JSON.stringify(manifest)))
    if (asked.path.startsWith(`${receivedDirectory(host, context)}/`))
      await host.job(jobKey(context), { argv: removeArgv(asked.path) }, { signal: context.signal })
    return { path, keys: manifest.keys, ...compared }
  },
})

const fileOf = ({ cluster, point }: Applying): string =>
  `${plainName(cluster)}-r${point.revision}-with-changes.db`

const resultOf = (asked: Applying, context: ActionContext): string =>
  `${receivedDirectory(context.host(asked.host), context)}/${fileOf(asked)}`

const everyKey = Buffer.alloc(0)

/** Applies the changes. Returns undefined if a lease expired before the data was saved. */
async function apply(context: ActionContext, cluster: Cluster, asked: Applying, leastSeconds: number) {
  const { orEarlier } = asked
  const { signal } = context
  const request = { ...asked, cluster, result: resultOf(asked, context) }
  return withRestartedScratchEtcd(context, request, async (scratch) => {
    let { point } = asked
    const { endpoint } = scratch
    // A snapshot includes any alarms that were active when it was taken.
    for (const alarm of await endpoint.alarms({ signal })) await endpoint.disarm(alarm, { signal })
    const from = revisionOf({ revision: point.snapshotRevision })
    const count = () => endpoint.count(everyKey, 0, { signal, timeoutMs: scratchLimitMs })
    const replayed = await replay({
      keyspace: endpoint.keyspace(signal),
      granted: await scratch.readLeases(),
      from,
      changes: changesOf(context, cluster, point, { orEarlier, onFault: (reached) => (point = reached) }),
      leastSeconds,
      onProgress: (revision) =>
        context.progress({
          text: 'applying',
          done: revision - from,
          total: point.revision - from,
          unit: 'entries',
        }),
      count: async () => (await count()).keys,
    }).catch((error: unknown) => {
      if (!(error instanceof EtcdError) || error.code !== 'leaseNotFound') throw error
    })
    const ready = await count()
    if (replayed?.keys !== ready.keys) return undefined
    const compared = await compareWithCluster(context, { ...asked, point }, replayed, {
      endpoint,
      revision: ready.revision,
    })
    const [{ version }, refusesLogin] = [await endpoint.status({ signal }), await scratch.refusesLogin()]
    const { revision, totalKey: _counted, ...file } = await scratch.save()
    if (revision > ready.revision) return undefined
    const manifest: BackupManifest = {
      quorate: 'backup/1',
      cluster: cluster.name,
      clusterId: point.clusterId,
      member: '',
      memberId: '',
      version,
      ...file,
      revision: point.revision,
      keys: ready.keys,
      kvHash: '',
      compactRevision: 0,
      takenAt: point.wholeUntil || point.takenAt,
      endedAt: point.wholeUntil || point.takenAt,
      run: context.run.id,
      sequence: 0,
      file: fileOf(asked),
      storedBytes: file.sizeBytes,
      storedSha256: file.sha256,
      recipients: [],
    }
    return { manifest, point, refusesLogin, ...compared }
  })
}

/** Compares the result with the running cluster at the same revision, unless that revision has been compacted. */
async function compareWithCluster(
  context: ActionContext,
  { cluster, point, sample }: Applying,
  { keys, lastKeys }: Replayed,
  scratch: { readonly endpoint: EtcdEndpoint; readonly revision: number },
): Promise<{ readonly problems: string[]; readonly notCompared: string[] }> {
  if (sample === 0) return { problems: [], notCompared: [] }
  const { signal } = context
  const compared = await attempt(async () => {
    const live = await findHealthyEndpoint(context, cluster)
    const [theirs, ours] = [live.keyspace(signal), scratch.endpoint.keyspace(signal)]
    if ((await theirs.now()).clusterId !== point.clusterId)
      throw new ActionError('it has a different cluster ID.')
    const had = (await live.count(everyKey, point.revision, { signal })).keys
    const problems = problemsOf(
      had !== keys &&
        `With the changes applied, the backup has ${keys} ${keys === 1 ? 'key' : 'keys'}, but the cluster had ${had}.`,
    )
    for (const key of lastKeys.slice(-sample).map((name) => Buffer.from(name, 'base64'))) {
      const [one, other] = await Promise.all([
        theirs.get(key, point.revision),
        ours.get(key, scratch.revision),
      ])
      if (one && other ? !one.value.equals(other.value) : one !== other)
        problems.push(
          `With the changes applied, key ${JSON.stringify(key.toString())} differs between the backup and the cluster.`,
        )
    }
    return problems
  })
  if ('value' in compared) return { problems: compared.value, notCompared: [] }
  const why = `The changes were not compared with the running cluster: ${compared.why}`
  return { problems: [], notCompared: [why] }
}
