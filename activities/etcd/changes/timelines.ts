import { z } from 'zod'
import { type TimelineView, timelineView } from '../../../views/timelines.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { defineAction } from '../../engine/action/action.ts'
import { readRepository, type Repository } from '../backup/repository.ts'
import { findRanges, type RestorableRange } from './ranges.ts'

export const backupTimelines = defineAction({
  name: 'backup.timelines',
  title: 'find the restorable times',
  doc: 'Lists the timelines in the backups of a cluster, each with the times that can be restored. Goes by the names of the files, and reads no snapshot.',
  effect: 'read',
  subject: ['cluster'],
  input: z.strictObject({ cluster: z.string().describe('The cluster') }),
  output: z.strictObject({
    timelines: z.array(timelineView).describe('Those of the cluster first, the earliest on top'),
    unknown: z.array(z.string()).describe('Places that could not be read, with the reason'),
  }),
  example: { cluster: 'demo' },
  timeoutMs: 10 * 60_000,
  run: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const found = await readRepository(context, cluster)
    const { ranges, unknown } = await findRanges(context, cluster, found)
    return { timelines: timelineViews(found, ranges), unknown: [...found.unknown, ...unknown] }
  },
})

/** Those of the cluster come first, the earliest on top. */
export function timelineViews(
  { lineage, backups }: Repository,
  ranges: readonly RestorableRange[],
): TimelineView[] {
  const own = lineage.eras.map(({ id }) => id).toReversed()
  const timeOf = (ms: number) => new Date(ms).toISOString()
  return [...new Set([...own, ...ranges.map(({ timeline }) => timeline)])].map((id) => {
    const record = lineage.record(id)
    const past = lineage.history.has(id) ? 'earlier' : 'abandoned'
    return {
      id,
      members: [
        ...new Set(
          backups.flatMap(({ manifest }) => (lineage.timelineOf(manifest) === id ? manifest.member : [])),
        ),
      ],
      state: lineage.isGuess
        ? 'unknown'
        : own.includes(id)
          ? id === own.at(-1)
            ? 'current'
            : past
          : 'other',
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
