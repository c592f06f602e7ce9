import { z } from 'zod'
import { ActionError, attempt, RefusedError } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { withinTime } from '../../common/within-time.ts'
import { type ActionContext, defineAction } from '../../engine/action/action.ts'
import { requirePoint, targetInputs, targetOf } from '../changes/find-point.ts'
import { latest, noPoint, restorePoint } from '../changes/point.ts'
import type { EtcdEndpoint } from '../client/cluster.ts'
import { EtcdError } from '../client/errors.ts'
import {
  allKeys,
  HistoryCompacted,
  type Keyspace,
  type KeyRange,
  type WatchedRevision,
} from '../client/keyspace.ts'
import { servingEndpoint } from '../inspect/serving-endpoint.ts'
import { isTerminating, type KeySelection, selectionInputs, selectionOf } from './selection.ts'

export const keysLocate = defineAction({
  name: 'keys.locate',
  title: 'find where the former keys are',
  doc: "Finds the revision for a time, and whether the cluster's own history still has it, or else the backups. Only a continuous backup can tell the revision for a time; without one, the snapshot before that time is used. Without a time and a revision, it looks in the history for the last deletion of these keys, and takes the revision before it.",
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster'), ...selectionInputs, ...targetInputs }),
  output: z.strictObject({
    inHistory: z.boolean().describe('The cluster itself has that revision, and no backup is needed'),
    point: restorePoint.describe('That state'),
  }),
  example: { cluster: 'demo', prefix: 'config/', time: '10m' },
  timeoutMs: 2 * 60 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async (asked, context) => {
    const [selection, target] = [selectionOf(asked), targetOf(asked)]
    const endpoint = await servingEndpoint(context, asked.cluster)
    const keyspace = endpoint.keyspace(context.signal)
    const now = await keyspace.now()
    const inHistory = (revision: number, more: string) => ({
      inHistory: true,
      point: { ...noPoint, revision, text: `The cluster's own history, at the revision ${revision}${more}.` },
    })
    if (target === latest)
      return inHistory(
        await beforeDeletion(context, endpoint, selection, now.revision),
        ', before the last deletion',
      )
    if (asked.revision > now.revision)
      throw new RefusedError(
        `${asked.cluster} is at the revision ${now.revision}, so it never had ${asked.revision}.`,
        { code: 'state-unavailable' },
      )
    if (asked.revision > 0 && (await hasRevision(keyspace, asked.revision)))
      return inHistory(asked.revision, '')
    const { point, isUnbroken } = await requirePoint(
      context,
      clusterNamed(context.inventory, asked.cluster),
      target,
    )
    const isOwn = isUnbroken && point.clusterId === now.clusterId && point.wholeUntil !== ''
    if (!isOwn || !(await hasRevision(keyspace, point.revision))) return { inHistory: false, point }
    return inHistory(point.revision, `, which is whole up to ${point.wholeUntil}`)
  },
})

async function hasRevision(keyspace: Keyspace, revision: number): Promise<boolean> {
  try {
    await keyspace.get(Buffer.from([0]), revision)
    return true
  } catch (error) {
    if (error instanceof EtcdError && ['compacted', 'futureRevision'].includes(error.code)) return false
    throw error
  }
}

/** A namespace is deleted over many revisions, and the first marks it as terminating. */
async function beforeDeletion(
  context: ActionContext,
  endpoint: EtcdEndpoint,
  { range, namespaceKey, text }: KeySelection,
  now: number,
): Promise<number> {
  let [found, isDying] = [0, false]
  await readHistory(
    context,
    endpoint,
    { range: namespaceKey ? { key: namespaceKey } : range, now },
    (changed) => {
      const dies = changed.events.some(
        ({ isDelete, value }) => isDelete || (namespaceKey && isTerminating(value)),
      )
      if (dies && !(isDying && namespaceKey)) found = changed.revision - 1
      isDying = dies
    },
  )
  if (found > 0 && (await hasRevision(endpoint.keyspace(context.signal), found))) return found
  throw new RefusedError(
    `The history of the cluster has no state before a deletion of ${text}. Name a time, so that the backups are used.`,
    { code: 'state-unavailable' },
  )
}

const historyMs = 5 * 60_000

/**
 * A watch on some keys does not say when it has sent all old changes. So it watches all keys, where every revision has an
 * event, up to the present one.
 */
async function readHistory(
  { signal }: ActionContext,
  endpoint: EtcdEndpoint,
  { range, now }: { readonly range: KeyRange; readonly now: number },
  take: (changed: WatchedRevision) => void,
): Promise<void> {
  const { key, range_end: end } = range
  const isIn = (one: Buffer): boolean =>
    end ? one.compare(key) >= 0 && one.compare(end) < 0 : one.equals(key)

  const readFrom = async (from: number, own: AbortSignal): Promise<void> => {
    if (from > now) return
    try {
      for await (const revisions of endpoint.keyspace(own).watch(allKeys, from)) {
        for (const { revision, events } of revisions) {
          const within = events.filter((event) => isIn(event.key))
          if (within.length > 0) take({ revision, events: within })
        }
        if ((revisions.at(-1)?.revision ?? 0) >= now) return
      }
    } catch (error) {
      if (!(error instanceof HistoryCompacted)) throw error
      await readFrom(error.oldest + 1, own)
    }
  }
  const late = () => new ActionError(`Its history was not read within ${historyMs / 60_000} min.`)
  const read = await attempt(() => withinTime({ ms: historyMs, signal }, (own) => readFrom(2, own), late))
  if ('why' in read)
    throw new ActionError(`The last deletion is unknown. ${read.why} Name a time or a revision.`)
}
