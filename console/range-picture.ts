import { type Content, html } from '../audit/report/markup.ts'
import { moment } from '../audit/report/times.ts'
import { timelineStates, type TimelineView } from '../views/timelines.ts'
import type { RestorableTimes } from './observation.ts'

const [rowHeight, mostTimelines, mostRanges, slices] = [46, 6, 200, 100]

/** Returns the address of the restore form for a time, or undefined if the user cannot restore. */
export type RestoreLink = (time: string, timeline: string) => string | undefined

interface TimeAxis extends Readonly<Record<'fromMs' | 'untilMs', number>> {
  x(ms: number): string
  readonly link: RestoreLink
}

/** Draws the restorable times of the last `spanMs`: a bar for a continuous range, and a dot for a snapshot. */
export function rangePicture(
  { timelines, atMs }: RestorableTimes,
  spanMs: number,
  link: RestoreLink,
): Content {
  const shown = timelines
    .map((one) => ({
      ...one,
      ranges: one.ranges.filter(({ until }) => Date.parse(until) >= atMs - spanMs).slice(-mostRanges),
    }))
    .filter(({ state, ranges }) => state !== 'other' && ranges.length > 0)
    .slice(-mostTimelines)
  const ends = shown
    .flatMap(({ id, ranges }) =>
      ranges.flatMap(({ from, until }) => [from, until]).map((time) => ({ id, time, ms: Date.parse(time) })),
    )
    .toSorted((a, b) => a.ms - b.ms)
  const [first, last] = [ends.at(0), ends.at(-1)]
  if (!first || !last) return html`<p class="muted">No restorable time was found in this period.</p>`
  const untilMs = Math.max(atMs, last.ms)
  const fromMs = Math.min(Math.max(first.ms, atMs - spanMs), untilMs - 10_000)
  const axis = {
    fromMs,
    untilMs,
    link,
    x: (ms: number) => `${((100 * (ms - fromMs)) / (untilMs - fromMs)).toFixed(2)}%`,
  }
  const height = shown.length * rowHeight
  const named = ({ id, time, ms }: typeof first) =>
    link(time, id) ? html`<a href="${link(time, id)}">${moment(ms)}</a>` : moment(ms)
  // The links below lead to the same form, so a keyboard need not pass through the picture's links.
  return html`<svg class="axis" width="100%" height="${height + 20}" aria-hidden="true">
      ${ticksOf(axis, height)} ${shown.map((one, row) => rowOf(axis, one, row * rowHeight))}
    </svg>
    <p class="note">
      The earliest restorable time shown is ${named(first)} UTC, and the latest is ${named(last)} UTC. Bars
      are continuous backups and dots are single
      snapshots${shown.length > 1 && '; each restore starts a new row'}.
    </p>`
}

const tickSeconds = [2, 5, 10, 15, 30, 60, 120, 300, 900, 1800, 3600, 10_800, 21_600, 43_200]

function ticksOf({ fromMs, untilMs, x }: TimeAxis, height: number): Content {
  const leastMs = (untilMs - fromMs) / 7
  const stepMs =
    1000 *
    (tickSeconds.find((seconds) => seconds * 1000 >= leastMs) ?? 86_400 * Math.ceil(leastMs / 86_400_000))
  const [start, end] =
    stepMs < 60_000 ? [11, 19] : stepMs < 21_600_000 ? [11, 16] : stepMs < 86_400_000 ? [5, 16] : [0, 10]
  const ticks: Content[] = []
  // The margins keep the labels inside the picture.
  for (let ms = Math.ceil((fromMs + leastMs / 3) / stepMs) * stepMs; ms < untilMs - leastMs / 3; ms += stepMs)
    ticks.push(
      html`<line class="rule" x1="${x(ms)}" x2="${x(ms)}" y1="${height - 4}" y2="${height + 4}" />
        <text
          class="${ticks.length % 2 === 1 && 'minor'}"
          x="${x(ms)}"
          y="${height + 17}"
          text-anchor="middle"
          >${moment(ms).slice(start, end)}</text
        >`,
    )
  return [ticks, html`<line class="rule" x1="0" x2="100%" y1="${height}" y2="${height}" />`]
}

function rowOf(
  { fromMs, untilMs, x, link }: TimeAxis,
  { id, state, ranges }: TimelineView,
  top: number,
): Content {
  const tone = state === 'current' ? 'change' : 'read'
  const sliceMs = 1000 * Math.ceil((untilMs - fromMs) / slices / 1000)
  const linked = (ms: number, shape: Content) => {
    const url = link(new Date(ms).toISOString().replace('.000', ''), id)
    return html`<a ${url && html`href="${url}" tabindex="-1"`}><title>${moment(ms)} UTC</title>${shape}</a>`
  }
  const shapes = ranges.map(({ from, until }) => {
    const [startMs, endMs] = [Math.max(fromMs, Date.parse(from)), Date.parse(until)]
    if (endMs - startMs < sliceMs / 2)
      return linked(endMs, html`<circle class="${tone}" cx="${x(endMs)}" cy="${top + 28}" r="7" />`)
    const parts: Content[] = []
    for (let ms = startMs; ms < endMs;) {
      const nextMs = Math.min(endMs, (Math.floor(ms / sliceMs) + 1) * sliceMs)
      parts.push(
        linked(
          ms,
          html`<rect
            class="${tone}"
            x="${x(ms)}"
            y="${top + 17}"
            width="${x(fromMs + nextMs - ms + sliceMs / 50)}"
            height="22"
          />`,
        ),
      )
      ms = nextMs
    }
    return parts
  })
  return [html`<text x="0" y="${top + 11}">Timeline ${id}, ${timelineStates[state]}</text>`, shapes]
}
