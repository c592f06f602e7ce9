import { z } from 'zod'
import { countOf } from '../dsl/util/text.ts'

const time = (meaning: string) => z.string().describe(`${meaning}, in UTC`)

export const timelineView = z.strictObject({
  id: z.string().describe('ID of the timeline'),
  state: z
    .enum(['current', 'earlier', 'abandoned', 'other', 'unknown'])
    .describe('How the timeline relates to the cluster'),
  members: z.array(z.string()).describe('The members that its snapshots were taken from'),
  restore: z
    .strictObject({
      at: time('Time of the restore'),
      parent: z.string().describe('The timeline that was restored'),
      revision: z.int().describe('The last revision restored'),
    })
    .nullable()
    .describe('The restore that started this timeline'),
  ranges: z
    .array(z.strictObject({ from: time('Start of the range'), until: time('End of the range') }))
    .describe('Restorable time ranges, earliest first'),
})

export type TimelineView = z.output<typeof timelineView>

export const timelineStates: Readonly<Record<TimelineView['state'], string>> = {
  current: 'current',
  earlier: 'replaced by a restore',
  abandoned: 'abandoned',
  other: 'different lineage, never pruned',
  unknown: "not confirmed as this cluster's",
}

const [width, mostRanges] = [60, 8]

/** Draws a cluster's timelines on a shared time axis and lists the ranges of each. */
export function timelineLines(cluster: string, timelines: readonly TimelineView[]): readonly string[] {
  const times = timelines
    .flatMap(({ ranges, restore }) => [
      ...ranges.flatMap(({ from, until }) => [from, until]),
      ...(restore ? [restore.at] : []),
    ])
    .toSorted()
  const [first, last] = [times.at(0), times.at(-1)]
  if (first === undefined || last === undefined) return []
  const column = (time: string) =>
    Math.round(
      ((width - 1) * (Date.parse(time) - Date.parse(first))) / (Date.parse(last) - Date.parse(first) || 1),
    )
  const bar = ({ ranges, restore }: TimelineView): string => {
    const cells = Array.from({ length: width }, () => ' ')
    for (const { from, until } of ranges)
      cells.fill(from === until ? 'o' : '=', column(from), column(until) + 1)
    // Always show a gap, however short it is.
    for (const [at, { from }] of ranges.entries()) {
      const before = ranges[at - 1]
      if (before && before.from !== before.until)
        cells.fill('.', Math.min(column(before.until) + 1, column(from) - 1), column(from))
    }
    if (restore) cells[column(restore.at)] = '+'
    return `  |${cells.join('')}|`
  }
  return [
    `Restorable times for ${cluster}: = continuous, o snapshot, . gap, + restore`,
    `   ${first}${last.padStart(width - first.length)}`,
    ...timelines.flatMap((timeline) => {
      const { id, state, members, restore, ranges } = timeline
      const source = restore?.parent
        ? `${restore.parent} at revision ${restore.revision}`
        : 'a snapshot without a manifest'
      const hidden = ranges.length - mostRanges
      return [
        `${bar(timeline)} ${id}${members.length > 0 ? ` (${members.join(', ')})` : ''}`,
        `    ${timelineStates[state]}${restore ? `; restored at ${restore.at} from ${source}` : ''}`,
        ...(hidden > 0 ? [`    ${countOf(hidden, 'earlier range')} (use --json to see all)`] : []),
        ...ranges
          .slice(-mostRanges)
          .map(({ from, until }) => `    ${from}${from === until ? '' : ` to ${until}`}`),
      ]
    }),
  ]
}
