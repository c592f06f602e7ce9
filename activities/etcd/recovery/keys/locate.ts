import { z } from 'zod'
import { RefusedError } from '../../../common/failure.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { requirePoint, targetInputs, readRestoreTarget } from '../../backup/continuous/find-point.ts'
import { latest, noPoint, restorePoint } from '../../backup/continuous/point.ts'
import { findHealthyEndpoint } from '../../quorum/status/serving-endpoint.ts'
import { findLastDeletion, historyCommand, lastDeletion, noDeletion } from '../history/last-deletion.ts'
import { hasRevision } from '../history/sources.ts'
import { restoreKeysRunbook } from '../history/wording.ts'
import { selectionInputs, selectionOf } from '../history/selection.ts'

export const keysLocate = defineAction({
  name: 'keys.locate',
  title: 'locate the keys to restore',
  doc: "Finds the revision for a point in time and checks whether it is still in the cluster's history or must come from a backup. Refuses a time for which the backups do not show the state. If neither a time nor a revision is given, uses the revision before the latest burst of deletions among the selected keys.",
  effect: 'read',
  needs: ['api', 'workHost'],
  subject: ['cluster'],
  input: z.strictObject({
    cluster: z.string().describe('The cluster'),
    ...selectionInputs,
    ...targetInputs,
    overwrite: z.boolean().default(false).describe('Added to the commands that a refusal names'),
  }),
  output: z.strictObject({
    inHistory: z
      .boolean()
      .describe('Whether the cluster still has that revision, so that no backup is needed'),
    workHost: z.string().describe('The work host of a managed cluster; "" for other clusters'),
    point: restorePoint.describe('The restore point'),
    deletion: lastDeletion.describe('The deletion that was found').default(noDeletion),
  }),
  example: { cluster: 'demo', prefix: 'config/', time: '10m' },
  timeoutMs: 2 * 60 * 60_000,
  retry: { attempts: 1, intervalMs: 1000, backoff: 2 },
  run: async (asked, context) => {
    const cluster = clusterNamed(context.inventory, asked.cluster)
    const [selection, target] = [selectionOf(asked), await readRestoreTarget(context, cluster, asked)]
    const endpoint = await findHealthyEndpoint(context, asked.cluster, 'follower')
    const keyspace = endpoint.keyspace(context.signal)
    const now = await keyspace.now()
    const workHost = cluster.managed?.workHost ?? ''
    const isLive = asked.timeline === ''
    const last =
      isLive && target === latest ? await findLastDeletion(context, cluster, keyspace, selection) : undefined
    const { revision = asked.revision, deletion = noDeletion } = last ?? {}
    const inHistory = (at: number, more: string) => ({
      inHistory: true,
      workHost,
      deletion,
      point: { ...noPoint, revision: at, text: `The cluster's own history, at revision ${at}${more}.` },
    })
    if (isLive && asked.revision > now.revision)
      throw new RefusedError(
        `${asked.cluster} is at revision ${now.revision}, so revision ${asked.revision} does not exist yet.`,
        { code: 'state-unavailable' },
      )
    if (isLive && revision > 0 && (await hasRevision(keyspace, revision))) return inHistory(revision, '')
    const find = (read: 'all' | 'end') =>
      requirePoint(context, cluster, {
        target: last ? { ...latest, revision } : target,
        timeline: asked.timeline,
        read,
        command: {
          runbook: restoreKeysRunbook,
          inputs: { ...selection.inputs, ...(asked.overwrite && { overwrite: 'true' }) },
        },
      }).catch((error: unknown) => {
        if (!(error instanceof RefusedError)) throw error
        const next = last ? '' : `To restore by revision, see ${historyCommand(cluster.name, selection)}.`
        error.message = `${deletion.text} ${error.message} ${next}`.trim()
        throw error
      })
    const { point, isUnbroken } = await find('end')
    const isOwn =
      isUnbroken && point.ownership === 'own' && point.clusterId === now.clusterId && point.wholeUntil !== ''
    if (isOwn && (await hasRevision(keyspace, point.revision)))
      return inHistory(point.revision, `, which includes all writes up to ${point.wholeUntil}`)
    // A run reads every segment when it stages the keys.
    if (context.isPlanned) await find('all')
    return { inHistory: false, workHost, deletion, point }
  },
})
