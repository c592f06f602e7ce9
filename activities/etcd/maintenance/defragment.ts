import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import { bytesText, durationText } from '../../../dsl/util/duration.ts'
import { type ActionContext, defineAction, type Precondition } from '../../engine/action/action.ts'
import { defragmentationBytes } from '../backup/preconditions.ts'
import type { EndpointStatus } from '../client/answers.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { EtcdError, ifAnswered } from '../client/errors.ts'
import { minorOf } from '../client/versions.ts'
import { no, unknown, yes } from '../../common/answer.ts'
import { ActionError, UnknownOutcomeError } from '../../common/failure.ts'
import { numberOf } from '../../common/given.ts'
import { clusterNamed, hostOfMember } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { readDisk } from '../../host/inspect/disk.ts'
import { longestMs, reclaimableBytes } from '../inspect/fragmentation.ts'
import { freedText } from './sentences.ts'

/**
 * A defragmentation that is under way has its copy in `db.tmp.*`, which counts as room.
 * Source: etcd 3.5 to 3.7, `defrag` in backend/backend.go.
 */
const roomForCopy: Precondition<{ readonly cluster: string; readonly member: string }> = {
  name: 'room-to-defragment',
  requires: "The member's disk has room for a second copy of its database.",
  inputs: ['cluster', 'member'],
  establishedBy: ['etcd.restore'],
  onAnyHost: true,
  check: async ({ cluster: name, member }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const host = hostOfMember(cluster, member)
    const { dataDir } = layoutOn(cluster, host)
    const argv = ['sh', '-c', 'cd "$1" && wc -c db db.tmp.*', 'sizes', `${dataDir}/member/snap`]
    const [{ freeBytes }, { stdout }] = await Promise.all([
      readDisk(context.host(host), `${dataDir}/member/snap`),
      context.host(host).exec({ reads: true, argv, privileged: true }),
    ])
    const [sizeBytes, copyBytes = 0] = [/(\d+) db$/m, /(\d+) db\.tmp/].map((line) => {
      const digits = line.exec(stdout)?.[1]
      return digits === undefined ? undefined : Number(digits)
    })
    if (sizeBytes === undefined)
      return unknown(
        `The size of the database in ${dataDir} on ${host} could not be read. Correct dataDir in the inventory.`,
      )
    if (freeBytes + copyBytes > sizeBytes) return yes
    const status = await ifAnswered(context.cluster(name).endpoint(host).status({ signal: context.signal }))
    if (status && isCompact(status)) return yes
    const neededBytes = status ? defragmentationBytes(status) : sizeBytes
    if (freeBytes + copyBytes > neededBytes) return yes
    return no(
      `${host} has ${bytesText(freeBytes)} free, and a defragmentation needs room for a second copy of the database (${bytesText(neededBytes)}). Make room on the disk of ${dataDir}.`,
    )
  },
}

export const defragment = defineAction({
  name: 'etcd.defragment',
  title: 'defragment the database',
  doc: 'Makes a member rewrite its database, which frees the space of compacted and deleted keys on the disk. The member does not serve requests meanwhile, and the defragmentation cannot be interrupted. After a timeout the action does not send it again: it waits until the member serves again and compares the sizes. Waits first if the member is being defragmented already. Does nothing if there is no space to free. Refuses if another member is unhealthy, if an alarm other than NOSPACE is raised, or if the disk has no room for a second copy.',
  effect: 'disrupt',
  subject: ['member', 'cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    member: z.string().describe('The member'),
    outage: z
      .boolean()
      .default(false)
      .describe('Accept that the cluster does not serve meanwhile, such as with a single voter'),
  }),
  output: z.strictObject({
    member: z.string().describe('The member'),
    beforeBytes: z.int().describe('Size of its database before'),
    afterBytes: z.int().describe('Size of its database afterwards'),
    freedBytes: z.int().describe('The space that was freed on the disk'),
    tookMs: z.int().describe('Duration of the defragmentation'),
    text: z.string().describe('The freed space and the duration, for people'),
    done: z.boolean().describe('False if there was no space to free, so the member was not defragmented'),
  }),
  example: { cluster: 'demo', member: 'etcd-2' },
  // Tests of runbooks may leave this output out.
  complete: (given) => ({
    text: freedText(numberOf(given['freedBytes']), numberOf(given['beforeBytes']), numberOf(given['tookMs'])),
    ...given,
  }),
  timeoutMs: 2 * 60 * 60_000,
  disrupts: ({ cluster, member, outage }) => ({ cluster, pauses: { member, outage } }),
  preconditions: [roomForCopy],
  run: async ({ cluster: name, member }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const host = hostOfMember(cluster, member)
    const endpoint = context.cluster(name).endpoint(host)
    const before = await servingStatus(context, endpoint, { member, atMostMs: longestMs(0) })
    if (isCompact(before)) return resultOf(member, before, before, 0, false)
    const atMostMs = longestMs(before.dbSizeBytes)
    const startedMs = Date.now()
    const lostAnswer = await sendOnce(context, endpoint, atMostMs)
    const after = await servingStatus(context, endpoint, { member, atMostMs })
    if (lostAnswer && after.dbSizeBytes >= before.dbSizeBytes)
      throw new ActionError(
        `The defragmentation of ${member} failed: ${lostAnswer.message} The member serves, and its database still has ${bytesText(after.dbSizeBytes)}. Read the end of its log, then retry.`,
        { cause: lostAnswer },
      )
    return resultOf(member, before, after, Date.now() - startedMs, true)
  },
})

function resultOf(
  member: string,
  before: EndpointStatus,
  after: EndpointStatus,
  tookMs: number,
  done: boolean,
) {
  const [beforeBytes, afterBytes] = [before.dbSizeBytes, after.dbSizeBytes]
  const freedBytes = Math.max(0, beforeBytes - afterBytes)
  const text = freedText(freedBytes, beforeBytes, tookMs)
  return { member, beforeBytes, afterBytes, freedBytes, tookMs, text, done }
}

/** Returns true if there is no space to free. Always false before 3.5, where `dbInUseBytes` can be out of date. */
function isCompact({ version, dbSizeBytes: sizeBytes, dbInUseBytes: inUseBytes }: EndpointStatus): boolean {
  const free = reclaimableBytes({ sizeBytes, inUseBytes })
  return minorOf(version) >= 5 && (free < 2 ** 18 || free < sizeBytes / 100)
}

/** Sends the call once. Returns an error after which the outcome is unknown, and throws all others. */
async function sendOnce(
  context: ActionContext,
  endpoint: EtcdEndpoint,
  atMostMs: number,
): Promise<EtcdError | undefined> {
  const startedMs = Date.now()
  const beat = setInterval(() => {
    context.progress({ text: `defragmenting for ${seconds(Date.now() - startedMs)}` })
  }, 1000)
  try {
    await endpoint.defragment({ timeoutMs: atMostMs, signal: context.signal })
    return undefined
  } catch (error) {
    context.signal.throwIfAborted()
    if (error instanceof EtcdError && error.ambiguous) return error
    throw error
  } finally {
    clearInterval(beat)
  }
}

/** Waits until a member serves reads, and returns its status. During a defragmentation it answers only the status call. */
async function servingStatus(
  context: ActionContext,
  endpoint: EtcdEndpoint,
  { member, atMostMs }: { readonly member: string; readonly atMostMs: number },
): Promise<EndpointStatus> {
  const startedMs = Date.now()
  let limitMs = atMostMs
  for (;;) {
    const waitedMs = Date.now() - startedMs
    try {
      const status = await endpoint.status({ signal: context.signal })
      limitMs = Math.max(limitMs, longestMs(status.dbSizeBytes))
      await endpoint.readThroughQuorum({ signal: context.signal })
      return await endpoint.status({ signal: context.signal })
    } catch (error) {
      context.signal.throwIfAborted()
      if (!(error instanceof EtcdError)) throw error
      if (waitedMs > limitMs)
        throw new UnknownOutcomeError(
          `${member} has served no reads for ${seconds(waitedMs)}, longer than its defragmentation should take: ${error.message} Read its log on ${endpoint.host}. A retry does not start another defragmentation before the member serves again.`,
          { cause: error },
        )
    }
    context.progress({ text: `waiting for ${member} to serve again for ${seconds(waitedMs)}` })
    await sleep(250, undefined, { signal: context.signal })
  }
}

function seconds(ms: number): string {
  return durationText(Math.round(ms / 1000) * 1000)
}
