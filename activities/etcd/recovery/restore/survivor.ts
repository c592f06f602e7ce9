import { basename } from 'node:path/posix'
import { z } from 'zod'
import { dataLoss, loss } from './data-loss.ts'
import { aloneOn } from '../../../../dsl/inventory/cluster-model.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { loginReadable } from '../../backup/snapshots/etcdctl-access.ts'
import { lineOf, snapshotFacts } from '../../access/database/snapshot-script.ts'
import { findPeerUrls } from '../../config/files/member-urls.ts'
import { findScratch } from '../../access/host/places.ts'
import { readOwner } from '../../access/managers/owner.ts'
import { ActionError } from '../../../common/failure.ts'
import { clusterNamed, memberOn } from '../../../common/look-up.ts'
import { acknowledgeUnreachable } from '../../quorum/guards/acknowledge.ts'
import { othersFenced } from './fence.ts'
import { logInPlace } from '../../config/files/logs-elsewhere.ts'
import { programsInstalled, runbookForLoss } from './preconditions.ts'
import { survivorSnapshot } from './received-copies.ts'
import {
  dataToTry,
  memberData,
  readSurvivor,
  roomForCopy,
  survivorStopped,
} from './survivor-preconditions.ts'
import { LogRejected, runThrowaway, throwawayFacts } from '../../access/temporary/throwaway.ts'
import { readAddedLog, requestsIn } from '../../access/temporary/added-log.ts'
import { discardedAdvice, whyUnproven } from '../../access/temporary/proof.ts'
import { originOfMember } from '../../access/temporary/scratch.ts'
import { directoryOf, hostFiles } from '../../backup/snapshots/files.ts'
import { encryptSnapshot } from '../../backup/take/encrypt-leftovers.ts'
import { recipientsValid } from '../../backup/take/preconditions.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { forgetJob } from '../../../host/ssh/forget-job.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { type EtcdHost, etcdHost } from '../../access/host/etcd-host.ts'
import { clientUrl } from '../../../../dsl/etcd/layout.ts'

const input = z.strictObject({
  cluster: z.string().describe('The cluster that the data belongs to'),
  host: z.string().describe('The host with the data directory'),
})
const facts = {
  memberId: z.string().describe('Member ID in the data, lower-case hex'),
  clusterId: z.string().describe('Cluster ID in the data, lower-case hex'),
  version: z.string().describe('The etcd version that opened the data'),
  revision: z.int().describe('The newest revision in the database and the WAL'),
  keys: z.int().describe('Number of keys'),
  kvHash: z.string().describe('Hash of the keys at that revision, eight hex digits'),
  compactRevision: z
    .int()
    .describe(
      'The compact revision of the data. Two hashes are comparable only if their compact revisions match',
    ),
}
const shared = { subject: ['host', 'cluster'], example: { cluster: 'demo', host: 'host-1' } }
const limitMs = 60 * 60_000

const opened = z.strictObject({
  kind: z.literal('opened'),
  ...facts,
  path: z.string().describe("Path of the verified snapshot of the member's data"),
  hash: z.string().describe('Hash of the snapshot as etcdutl reports it, eight hex digits'),
  sizeBytes: z.int().describe('Size of the snapshot'),
  sha256: z.string().describe('SHA-256 of the whole snapshot'),
})

const rejected = z.strictObject({ kind: z.literal('rejected'), why: z.string().describe("etcd's reason") })

export const triedSurvivor = z.strictObject({
  result: z
    .discriminatedUnion('kind', [opened, rejected])
    .describe('"rejected": etcd does not start with this log, so only the database is of use'),
})

const tryInput = input.extend({
  directory: z
    .string()
    .default('')
    .describe('A data directory that was moved aside. Default: the one in place'),
  log: z.string().default('').describe('The WAL of that directory'),
})

export const survivorTry = defineAction({
  name: 'survivor.try',
  title: "try a survivor's data",
  doc: "Copies a stopped member's data directory, starts a temporary etcd from the copy with --force-new-cluster, and reports what the copy contains. Takes a verified snapshot, proves that nothing was written to the copy before it, and removes the copy. Does not change the data directory.",
  effect: 'change',
  needs: ['host'],
  input: tryInput,
  ...shared,
  output: triedSurvivor,
  timeoutMs: limitMs,
  preconditions: [
    loginReadable,
    logInPlace,
    dataToTry,
    survivorStopped,
    programsInstalled,
    roomForCopy('try'),
  ],
  run: async (asked, context) => {
    const place = etcdHost(asked, context)
    try {
      const tried = (await tryCopy(place, asked, 1000)) ?? (await tryCopy(place, asked, 10_000))
      if (tried) return { result: { kind: 'opened' as const, ...tried } }
    } catch (error) {
      if (error instanceof LogRejected) return { result: { kind: 'rejected' as const, why: error.message } }
      throw error
    }
    throw new ActionError(
      `Leases expired in the copy of the data on ${asked.host} before its snapshot was taken, so the snapshot lacks their keys. The member's data is intact. Retry when the host is less busy.`,
    )
  },
})

/**
 * Returns undefined if a lease expired before the snapshot was taken. A longer election timeout delays etcd's start,
 * but extends every lease by as much. Source: etcd 3.4 to 3.7, `Promote` in lease/lessor.go.
 */
export async function tryCopy(place: EtcdHost, where: Where, electionMs: number) {
  const { name: on, remote: host, layout, cluster, context } = place
  const { name, data, log } = await stoppedMember(place, where)
  const copy = await findScratch(host, layout, 'try', context.run)
  const path = survivorSnapshot(host, cluster.name, context)
  const words = [data.path, copy, name, path, String(electionMs), ...log]
  const lines = await runThrowaway(place, { part: 'try', script: tryScript, words, limitMs })
  const { members: _, raftIndex, ...seen } = throwawayFacts(lines, on)
  const { hash, sizeBytes, sha256, revision } = snapshotFacts(lines, on)
  const added = requestsIn(lineOf(lines, 'log'))
  // No revocation may change the snapshot, so it does not matter here who asked for one.
  const why = whyUnproven(added, { through: raftIndex, mayUseAuth: true }, on)
  const hasExpired = added.some(({ kind, index }) => kind === 'LeaseRevoke' && index <= raftIndex)
  if (why !== '' || hasExpired || revision > seen.revision) {
    await forgetJob(host, jobKey(context, 'try'))
    await hostFiles(host, context.signal).remove(directoryOf(path), [basename(path)])
    if (why === '') return undefined
    throw new ActionError(`${why} ${discardedAdvice}`)
  }
  // A running etcd starts at revision 1, but the snapshot of a cluster without writes has revision 0.
  if (Math.max(1, revision) !== seen.revision)
    throw new ActionError(
      `The copy of ${data.path} on ${on} had revision ${seen.revision}, but its snapshot has ${revision}. Use another member's data, or restore a backup.`,
    )
  return { ...seen, path, hash, sizeBytes, sha256 }
}

export const survivorEncrypt = defineAction({
  name: 'survivor.encrypt',
  title: "encrypt the survivor's snapshot",
  doc: 'Replaces the snapshot that survivor.try took in this run with an encrypted one, if the inventory has `backup.recipients`.',
  effect: 'change',
  needs: ['host'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: input.shape.cluster,
    hosts: z.array(z.string()).describe('The hosts that may have the snapshot'),
  }),
  output: z.strictObject({
    path: z.string().describe('Path of the encrypted snapshot; "" if there is none'),
  }),
  example: { cluster: 'demo', hosts: ['host-1'] },
  timeoutMs: limitMs,
  preconditions: [recipientsValid],
  run: async ({ cluster: name, hosts }, context) => {
    const scope = { context, cluster: clusterNamed(context.inventory, name) }
    const paths = hosts.map(async (host) => {
      const path = survivorSnapshot(context.host(host), name, context)
      return (await encryptSnapshot(scope, host, path, `${path}.age`)) ? `${path}.age` : ''
    })
    return { path: (await waitForAll(paths)).find(Boolean) ?? '' }
  },
})

export const survivorForce = defineAction({
  name: 'survivor.force',
  title: 'force a single-member cluster from a survivor',
  replaces: 'cluster',
  doc: "Turns a stopped member's data directory into a single-member cluster. Starts etcd on it once with --force-new-cluster, outside the service manager, so the flag never appears in any configuration. Sets the member's peer URLs from its configuration and stops etcd. If a NOSPACE alarm is active, defragments the database and disarms the alarm. Retains a copy of the original data on the same disk, and proves against it that nobody else wrote to the data. Afterwards, service.start can start the member. The member ID and cluster ID do not change, so the old data of all other members must stay fenced permanently.",
  effect: 'destroy',
  needs: ['host', 'process'],
  ...shared,
  input: z.strictObject({ ...input.shape, acknowledgeUnreachable, loss }),
  output: z.strictObject({
    ...facts,
    peerUrls: z.array(z.string()).describe("The member's peer URLs"),
    peerUrlsBefore: z.array(z.string()).describe("The member's previous peer URLs"),
    kept: z.string().describe('Path of the copy of the original data directory'),
  }),
  timeoutMs: limitMs,
  harm: dataLoss,
  predict: ({ host }, model) => aloneOn(model, host),
  preconditions: [
    runbookForLoss,
    loginReadable,
    logInPlace,
    memberData,
    survivorStopped,
    othersFenced,
    programsInstalled,
    roomForCopy('before-force'),
  ],
  run: async (asked, context) => {
    const place = etcdHost(asked, context)
    const { remote: host, layout } = place
    const { name, data, log } = await stoppedMember(place)
    const [{ kept, logs, next }, owner, peers] = await Promise.all([
      originOfMember(context, host, layout),
      readOwner(host, layout),
      findPeerUrls(context, place.cluster, { from: asked.host, host: asked.host }),
    ])
    const id = data.identity?.memberId ?? ''
    const words = [data.path, kept, name, id, peers.join(','), clientUrl(layout), owner, ...log]
    const lines = await runThrowaway(place, { part: 'force', script: forceScript, words, limitMs })
    const cut = lines.findIndex((line) => line.startsWith('mended'))
    const before = throwawayFacts(lines.slice(0, cut), asked.host)
    const { members, raftIndex: through, ...after } = throwawayFacts(lines.slice(cut + 1), asked.host)
    const earlier = { index: Infinity, kinds: ['MemberUpdate', 'Alarm'] } as const
    const expected = { through, earlier, mayUseAuth: !lines.includes('auth off') }
    const why = whyUnproven(await readAddedLog(host, logs, context.signal), expected, asked.host)
    if (why !== '') throw new ActionError(`${why} ${next}`)
    const [own, stranger] = members
    if (own?.id !== after.memberId || stranger !== undefined) {
      throw new ActionError(
        `${asked.host} should be the only member of its new cluster, but the membership is ${members.map(({ name: other, id }) => other || id).join(', ')}. etcd ${after.version} has this bug when the cluster had learners. Use etcd 3.5.25, 3.6.6 or newer on that host, or restore a snapshot.`,
      )
    }
    return {
      ...after,
      revision: before.revision,
      peerUrls: [...own.peerUrls],
      peerUrlsBefore: [...(before.members[0]?.peerUrls ?? [])],
      kept,
    }
  },
})

type Where = Pick<z.output<typeof tryInput>, 'directory' | 'log'>

/** Returns a member's data directory and everything that a temporary etcd needs to open it. */
async function stoppedMember(place: EtcdHost, where?: Where) {
  const { name: on, layout, cluster } = place
  const data = await readSurvivor(place, where)
  if (!data)
    throw new ActionError(
      `${where?.directory || layout.dataDir} on ${on} no longer exists. Find out who removed it.`,
    )
  const log = layout.walDir === undefined && !where?.directory ? [] : [data.log]
  return { name: memberOn(cluster, on) ?? on, data, log }
}

const tryScript = shellScript('etcd/recovery/restore/survivor-try.sh')

const forceScript = shellScript('etcd/recovery/restore/survivor-force.sh')
