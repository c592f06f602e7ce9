import { z } from 'zod'
import { yes } from '../../../common/answer.ts'
import { asJson, tryParseJson } from '../../../common/as-json.ts'
import { blankOf, withBlanks } from '../../../common/blank.ts'
import { ActionError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type ActionContext, defineAction, type Precondition } from '../../../engine/action/action.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { removeArgv } from '../../../host/files/shell-functions.ts'
import { readTextOnHost } from '../../../host/inspect/text-on-host.ts'
import { findBandwidth } from '../../backup/snapshots/bandwidth.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { hostFiles } from '../../backup/snapshots/files.ts'
import { EtcdError, etcdErrorOf } from '../../access/client/errors.ts'
import { findKnownServers } from '../../applications/clients/patroni-servers.ts'
import { askScript } from '../../access/host/ask.ts'
import { etcdHost } from '../../access/host/etcd-host.ts'
import { leaseCensus } from '../../applications/leases/census.ts'
import { newLease, readLeasedData, replaceLeases } from '../../applications/leases/replace.ts'
import { type KnownServers, knownServers } from '../../applications/patroni/hold.ts'
import { dataLoss, loss } from './data-loss.ts'
import { programsInstalled, roomForScratch, runbookForLoss } from './preconditions.ts'
import { editedDirectory } from './received-copies.ts'
import {
  type ScratchEtcd,
  scratchLimitMs,
  withRestartedScratchEtcd,
  withScratchEtcd,
} from '../../access/temporary/scratch.ts'
import { spread } from './snapshot-distribute.ts'
import { memberData, survivorStopped } from './survivor-preconditions.ts'
import { receivedDirectory } from '../../access/host/places.ts'

export const replacedLeases = z.strictObject({
  census: leaseCensus.describe('The leased keys and the Patroni clusters in the data'),
  unplaced: z
    .array(z.string())
    .default([])
    .describe('The hosts of declared Patroni servers that could not be put on hold'),
  leases: z.array(newLease).describe('The 500 shortest new leases, for leases.end'),
  beganAt: z.string().describe('When this step began, in UTC'),
  paths: z
    .record(z.string(), z.string())
    .describe('The changed snapshot on each host; empty if there is none'),
  revision: z.int().describe('The revision of the changed data'),
  addedKeys: z.int().describe('The change in the number of keys, which can be negative'),
})

type Replaced = z.output<typeof replacedLeases>

export const noneReplaced = blankOf(replacedLeases)

const onHost = z.strictObject({
  cluster: z.string().describe('The cluster to restore'),
  host: z.string().describe('The host that has the data'),
  revision: z.int().min(0).describe('The revision of the data'),
  patroni: knownServers.optional().describe('From recover.plan. Default: the servers in the inventory'),
})

const input = onHost.extend({
  path: z.string().describe('Path of the verified snapshot on that host'),
  hosts: z
    .array(z.string())
    .describe('The hosts that get the changed snapshot. If empty, the keys are only counted'),
})

type Input = z.output<typeof input>

const shared = {
  subject: ['host', 'cluster'],
  output: replacedLeases,
  complete: (given: object) => withBlanks(replacedLeases, asJson(given)) ?? {},
  timeoutMs: scratchLimitMs,
}

const script = shellScript('etcd/recovery/restore/lacks-leases.sh')

const lacksLeases = async ({ host, path }: Pick<Input, 'host' | 'path'>, context: ActionContext) =>
  (await askScript(context.host(host), script, [path], { timeoutMs: 30 * 60_000 })).code === 0

const roomForLeases: Precondition<Pick<Input, 'cluster' | 'host' | 'path'>> = {
  ...roomForScratch,
  name: 'room-for-leases',
  requires:
    'If the snapshot has leases, the work directory has free space for twice its size plus a 128 MiB WAL.',
  check: async (asked, context) => {
    const room = await roomForScratch.check(asked, context)
    if (room.is === 'yes' || (await lacksLeases(asked, context))) return yes
    return {
      ...room,
      why: `${room.why} With keepLeases=true this space is not needed, but old locks can return.`,
    }
  },
}

export const leasesReplace = defineAction({
  name: 'leases.replace',
  title: "replace the snapshot's leases",
  doc: "Makes a snapshot safe for clients that use locks. A temporary etcd moves the leased keys to new leases, which no client can renew, and puts each Patroni cluster on hold until patroni.resume. The result replaces the run's copies of the snapshot. A Patroni cluster that is known but not in the snapshot is put on hold too. Otherwise, a snapshot without leases or Patroni's keys is left as it is. Does not change the cluster.",
  effect: 'change',
  needs: ['workHost'],
  ...shared,
  input,
  example: {
    cluster: 'demo',
    host: 'host-1',
    path: '/var/lib/quorate/restore/demo.db',
    revision: 1200,
    hosts: ['host-1'],
  },
  preconditions: [loginReadable, programsInstalled, roomForLeases],
  probe: async ({ host }, context) =>
    replacedLeases.safeParse(
      tryParseJson((await readTextOnHost(context.host(host), noteOn(host, context))) ?? ''),
    ).data,
  run: async (asked, context) => {
    const beganAt = new Date().toISOString()
    const known = await knownTo(asked, context)
    if (known.length === 0 && (await lacksLeases(asked, context))) return { ...noneReplaced, beganAt }
    const made =
      (await edit(asked, context, known, shortSeconds)) ?? (await edit(asked, context, known, longSeconds))
    if (!made) throw new ActionError('Leases expired while they were being replaced. Try again.')
    if (made.revision === 0) return { ...made, beganAt }
    const { signal } = context
    const [first, cluster] = [context.host(asked.host), clusterNamed(context.inventory, asked.cluster)]
    const removeCopy = (name: string) => {
      const argv = removeArgv(receivedDirectory(context.host(name), context))
      return context.host(name).job(jobKey(context, `remove.${name}`), { argv }, { signal })
    }
    await waitForAll(asked.hosts.filter((name) => name !== asked.host).map(removeCopy))
    const sending = {
      path: asked.path,
      to: asked.hosts,
      file,
      backup: undefined,
      bytesPerSecond: await findBandwidth(context, cluster),
    }
    const output = { ...made, beganAt, paths: (await spread(context, first, sending, editedDirectory)).paths }
    await hostFiles(first, signal).put(noteOn(asked.host, context), Buffer.from(JSON.stringify(output)))
    await removeCopy(asked.host)
    return output
  },
})

export const knownTo = async (
  { cluster, patroni }: Pick<Input, 'cluster' | 'patroni'>,
  context: ActionContext,
) => patroni ?? findKnownServers({ context, cluster: clusterNamed(context.inventory, cluster) })

const file = 'snapshot.db'
const noteOn = (host: string, context: ActionContext) =>
  `${editedDirectory(context.host(host), context)}.sent`

/** The least TTL of a new lease at the first and the second try. `leases.end` corrects it. */
export const [shortSeconds, longSeconds] = [60, 3600]

/** Returns undefined if a new lease expired before the data was saved. */
function edit(
  asked: Input,
  context: ActionContext,
  known: KnownServers,
  leastSeconds: number,
): Promise<Replaced | undefined> {
  const cluster = clusterNamed(context.inventory, asked.cluster)
  const result = `${editedDirectory(context.host(asked.host), context)}/${file}`
  context.progress({ text: 'starting a temporary etcd' })
  return withRestartedScratchEtcd(context, { ...asked, cluster, result }, async (scratch) => {
    const data = await readData(scratch, context, asked.revision, known)
    const isEmpty = data.leases.length + data.leased.length + data.patroni.length === 0
    if (isEmpty || asked.hosts.length === 0)
      return { ...noneReplaced, census: data.census, unplaced: data.unplaced }
    const replaced = await replaceIn(scratch, context, data, leastSeconds)
    context.progress({ text: 'saving the snapshot' })
    return replaced && (await scratch.save()).revision <= replaced.revision ? replaced : undefined
  })
}

export async function readData(
  scratch: ScratchEtcd,
  context: ActionContext,
  revision: number,
  known: KnownServers,
) {
  context.progress({ text: 'finding the leased keys' })
  // etcd starts at revision 1, but the snapshot of a cluster without writes has revision 0.
  const [keyspace, first] = [scratch.endpoint.keyspace(context.signal), Math.max(1, revision)]
  // etcdutl reports the last stored revision, which is too low if a compaction has removed a final deletion.
  const isCompacted = (await etcdErrorOf(keyspace.get(Buffer.from([0]), first)))?.code === 'compacted'
  const start = isCompacted ? (await keyspace.now()).revision : first
  return readLeasedData(keyspace, await scratch.readLeases(), start, scratch.startedMs, known)
}

/** A database that has grown by more than this is defragmented, so that it still fits its quota. */
const mostGrowthBytes = 8 * 2 ** 20

export async function replaceIn(
  scratch: ScratchEtcd,
  context: ActionContext,
  data: Awaited<ReturnType<typeof readData>>,
  leastSeconds: number,
): Promise<Replaced | undefined> {
  const [{ endpoint }, { signal }] = [scratch, context]
  const patient = { signal, timeoutMs: scratchLimitMs }
  const readSize = async () => (await endpoint.status({ signal })).dbSizeBytes
  const [alarms, sizeBefore] = [await endpoint.alarms({ signal }), await readSize()]
  context.progress({ text: `replacing the leases of ${data.leased.length} keys` })
  for (const alarm of alarms) await endpoint.disarm(alarm, { signal })
  const replaced = await replaceLeases(endpoint.keyspace(signal), data, leastSeconds).catch(
    (error: unknown) => {
      if (!(error instanceof EtcdError) || error.code !== 'leaseNotFound') throw error
    },
  )
  const { keys, revision } = await endpoint.count(Buffer.alloc(0), 0, patient)
  if (!replaced || Date.now() > replaced.intactUntilMs) return undefined
  if ((await readSize()) - sizeBefore > mostGrowthBytes) {
    await endpoint.compact(revision, patient)
    await endpoint.defragment(patient)
  }
  // The restore deals with a full database when it finds the alarm.
  for (const alarm of alarms) await scratch.raise(alarm)
  return {
    ...noneReplaced,
    census: data.census,
    unplaced: data.unplaced,
    leases: replaced.leases,
    revision,
    addedKeys: keys - data.keys,
  }
}

export const survivorLeases = defineAction({
  name: 'survivor.leases',
  title: "replace the survivor's leases",
  doc: 'Does what leases.replace does, but in the data directory that survivor.force has turned into a single-member cluster in this run. The member must still be stopped.',
  effect: 'destroy',
  needs: ['host', 'process'],
  ...shared,
  input: onHost.omit({ revision: true }).extend({ loss }),
  example: { cluster: 'demo', host: 'host-1' },
  harm: dataLoss,
  preconditions: [runbookForLoss, loginReadable, memberData, survivorStopped, programsInstalled],
  run: async (asked, context) => {
    const beganAt = new Date().toISOString()
    const { cluster, layout } = etcdHost(asked, context)
    const known = await knownTo(asked, context)
    return withScratchEtcd(context, { cluster, host: asked.host, path: layout.dataDir }, async (scratch) => {
      const { revision } = await scratch.endpoint.readThroughQuorum({ signal: context.signal })
      const replaced = await replaceIn(
        scratch,
        context,
        await readData(scratch, context, revision, known),
        shortSeconds,
      )
      if (!replaced) throw new ActionError('Leases expired while they were being replaced. Try again.')
      await scratch.stop()
      return { ...replaced, beganAt }
    })
  },
})
