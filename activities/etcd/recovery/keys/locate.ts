import { z } from 'zod'
import { RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { requirePoint, targetInputs, readRestoreTarget } from '../../backup/continuous/find-point.ts'
import { latest, noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { findBeforeDeletion, hasRevision } from './last-deletion.ts'
import { selectionInputs, selectionOf } from './selection.ts'

export const keysLocate = defineAction({
  name: 'keys.locate',
  title: 'locate the keys to restore',
  doc: "Finds the revision for a point in time and checks whether it is still in the cluster's history or must come from a backup. Only a continuous backup can map a time to a revision; without one, the last snapshot before that time is used. If neither a time nor a revision is given, searches the history for the last deletion of the selected keys and uses the revision before it.",
  effect: 'read',
  needs: ['api', 'workHost'],
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster'), ...selectionInputs, ...targetInputs }),
  output: z.strictObject({
    inHistory: z
      .boolean()
      .describe('Whether the cluster still has that revision, so that no backup is needed'),
    workHost: z.string().describe('The work host of a managed cluster; "" for other clusters'),
    point: restorePoint.describe('The restore point'),
  }),
  example: { cluster: 'demo', prefix: 'config/', time: '10m' },
  timeoutMs: 2 * 60 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const [selection, target] = [selectionOf(asked), await readRestoreTarget(context, cluster, asked)]
    const endpoint = await findHealthyEndpoint(context, asked.cluster)
    const keyspace = endpoint.keyspace(context.signal)
    const now = await keyspace.now()
    const workHost = cluster.managed?.workHost ?? ''
    const inHistory = (revision: number, more: string) => ({
      inHistory: true,
      workHost,
      point: { ...noPoint, revision, text: `The cluster's own history, at revision ${revision}${more}.` },
    })
    const isLive = asked.timeline === ''
    if (isLive && target === latest)
      return inHistory(
        await findBeforeDeletion(keyspace, selection, now.revision),
        ', before the last deletion',
      )
    if (isLive && asked.revision > now.revision)
      throw new RefusedError(
        `${asked.cluster} is at revision ${now.revision}, so revision ${asked.revision} does not exist yet.`,
        { code: 'state-unavailable' },
      )
    if (isLive && asked.revision > 0 && (await hasRevision(keyspace, asked.revision)))
      return inHistory(asked.revision, '')
    const wanted = { target, timeline: asked.timeline, read: 'end' } as const
    const { point, isUnbroken } = await requirePoint(context, cluster, wanted)
    const isOwn =
      isUnbroken && point.ownership === 'own' && point.clusterId === now.clusterId && point.wholeUntil !== ''
    if (!isOwn || !(await hasRevision(keyspace, point.revision))) return { inHistory: false, workHost, point }
    return inHistory(point.revision, `, which includes all writes up to ${point.wholeUntil}`)
  },
})
