import { type Content, html } from '../audit/report/markup.ts'
import { moment } from '../audit/report/times.ts'
import { timelineStates } from '../views/timelines.ts'
import type { RestorableTimes } from './observation.ts'

const [rowHeight, mostTimelines, mostRanges] = [16, 6, 200]

/** Draws the restorable times up to `nowMs`: a bar for a continuous range, a dot for a snapshot, and a line for a restore. */
export function rangePicture({ timelines, unknown }: RestorableTimes, nowMs: number): Content {
  const shown = timelines
    .filter(({ state, ranges }) => state !== 'other' && ranges.length > 0)
    .slice(-mostTimelines)
  const doubts = unknown.slice(0, 3).map((why) => html`<p class="warn">${why}</p>`)
  const times = shown.flatMap(({ ranges }) =>
    ranges.flatMap(({ from, until }) => [Date.parse(from), Date.parse(until)]),
  )
  if (times.length === 0) return [html`<p class="warn">No backup of this cluster was found.</p>`, doubts]
  const [firstMs, lastMs] = [times.reduce((a, b) => Math.min(a, b)), times.reduce((a, b) => Math.max(a, b))]
  const share = (time: string) =>
    1 + (98 * (Date.parse(time) - firstMs)) / (Math.max(nowMs, lastMs) - firstMs || 1)
  const x = (time: string) => `${share(time).toFixed(2)}%`
  const rows = shown.map(({ id, state, ranges, restore }, row) => {
    const [y, tone] = [row * rowHeight + rowHeight / 2, state === 'current' ? 'change' : 'read']
    return [
      html`<line class="rule" x1="0" x2="100%" y1="${y}" y2="${y}" />`,
      restore &&
        Date.parse(restore.at) > firstMs &&
        html`<line class="break" x1="${x(restore.at)}" x2="${x(restore.at)}" y1="0" y2="${y}" />`,
      ranges.slice(-mostRanges).map(({ from, until }) => {
        const title = html`<title>
          ${from}${from !== until && ` to ${until}`}; timeline ${id}, ${timelineStates[state]}
        </title>`
        return from === until
          ? html`<circle class="${tone}" cx="${x(from)}" cy="${y}" r="4">${title}</circle>`
          : html`<rect
              class="${tone}"
              x="${x(from)}"
              y="${y - 5}"
              width="${Math.max(0.4, share(until) - share(from)).toFixed(2)}%"
              height="10"
              >${title}</rect
            >`
      }),
    ].map((part) => part ?? false)
  })
  const summary = `The earliest restorable time is ${moment(firstMs)} UTC, and the latest is ${moment(lastMs)} UTC.`
  return [
    html`<svg width="100%" height="${shown.length * rowHeight}" role="img" aria-label="Restorable times">
        ${rows}
      </svg>
      <p class="note">
        ${summary} Bars are continuous backups and dots are
        snapshots${shown.length > 1 && '; each restore starts a new row'}.
      </p>`,
    doubts,
  ]
}
