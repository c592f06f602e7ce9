import { z } from 'zod'
import { type TimelineView, timelineView } from '../../../../views/timelines.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { defineAction } from '../../../engine/action/action.ts'
import { readRepository, type Repository } from '../snapshots/repository.ts'
import { readClusterTime } from '../snapshots/clock.ts'
import { listHoldings } from './holdings.ts'
import { restorableRanges, type RestorableRange } from './ranges.ts'

export const backupTimelines = defineAction({
  name: 'backup.timelines',
  title: 'find the restorable times',
  doc: "Lists the timelines in a cluster's backups and the time ranges that can be restored in each. Relies on file names and does not read any snapshots.",
  effect: 'read',
  needs: ['workHost'],
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    timelines: z
      .array(timelineView)
      .describe("The cluster's own timelines, oldest first, followed by any others"),
    unknown: z.array(z.string()).describe('Backup destinations that could not be read, with the reason'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 10 * 60_000,
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const [found, now] = await Promise.all([
      readRepository(context, cluster),
      readClusterTime(context, cluster),
    ])
    const holdings = await listHoldings(
      context,
      cluster,
      found,
      found.backups.map(({ manifest }) => manifest),
    )
    return {
      timelines: timelineViews(found, restorableRanges(holdings, now.ms)),
      unknown: [...holdings.unknown],
    }
  },
})

/** Lists the cluster's own timelines, oldest first, followed by any others. */
export function timelineViews(
  { lineage, backups }: Repository,
  ranges: readonly RestorableRange[],
): TimelineView[] {
  const own = lineage.eras.map(({ id }) => id).toReversed()
  const timeOf = (ms: number) => new Date(ms).toISOString()
  return [...new Set([...own, ...ranges.map(({ timeline }) => timeline)])].map((id) => {
    const record = lineage.record(id)
    const past = lineage.history.has(id) ? 'earlier' : 'abandoned'
    const state = id === own.at(-1) ? 'current' : own.includes(id) ? past : 'other'
    const snapshots = backups.filter(({ manifest }) => lineage.timelineOf(manifest) === id)
    return {
      id,
      members: [...new Set(snapshots.map(({ manifest }) => manifest.member))],
      state: lineage.isGuess ? 'unknown' : state,
      restore:
        record?.origin === 'restore'
          ? { at: timeOf(record.beganMs), parent: record.parent, revision: record.revision }
          : null,
      ranges: ranges
        .filter(({ timeline }) => timeline === id)
        .map(({ fromMs, untilMs }) => ({ from: timeOf(fromMs), until: timeOf(untilMs) })),
    }
  })
}
