import {
  type Block,
  type Blocks,
  codePart,
  limited,
  note,
  ownText,
  paragraph,
  phrase,
  time,
} from './content.ts'
import { type Bar, type Timeline, timelineOf } from './lanes.ts'
import { type Content, html, type Markup } from './markup.ts'
import type { MarginPoint, Report } from './model.ts'
import { type Scale, type Stretch, ticksOf } from './scale.ts'
import { clock, counted, lasted } from './times.ts'
import { truncatedWithCount } from './visible.ts'
import { isTrouble } from './attempts.ts'

/** Builds a timeline with a lane for each host, drawn to scale, and a table with the same data. */
export function timelineBlocks(report: Report): Blocks {
  const timeline = timelineOf(report)
  if (timeline.lanes.length === 0) return []
  const { whole, scale, lanes } = timeline
  const bars = lanes.flatMap(({ name, rows }) => rows.flat().map((bar) => ({ name, ...bar })))
  const breaks = scale.breaks.map(
    ({ fromMs, toMs }) => `${lasted(toMs - fromMs)} from ${clock(fromMs).slice(0, 8)}`,
  )
  const idle = breaks.length > 0 && ownText(` Idle periods are compressed: ${breaks.join(', ')}.`)
  return [
    note(phrase`${time(whole.fromMs)} to ${time(whole.toMs)}, to scale.${idle}`),
    {
      kind: 'drawing',
      markup: html`${legend} ${lanes.map(({ name, rows }) => lane(name, laneDrawing(name, rows, timeline)))}
      ${lane('', axis(timeline))}`,
    },
    foldedTable(
      'Activity by host',
      [['Host', 'key'], ['Start (UTC)', 'short'], ['Duration', 'number'], ['Activity'], ['Outcome']],
      bars.map(({ name, fromMs, toMs, label, status }) => [
        name,
        ownText(clock(fromMs)),
        ownText(lasted(toMs - fromMs)),
        truncatedWithCount(label, 300),
        status,
      ]),
    ),
  ]
}

const lane = (name: string, drawing: Markup): Markup =>
  html`<div class="lane">
    <div>${name}</div>
    ${drawing}
  </div>`

type Table = Extract<Block, { kind: 'table' }>

/** Presents the data of a drawing as a collapsed table. */
function foldedTable(caption: string, columns: Table['columns'], rows: Table['rows']): Block {
  return {
    kind: 'details',
    style: '',
    open: false,
    summary: ownText(`Table view (${counted(rows.length, 'row')})`),
    blocks: limited(rows, 400, (first) => [{ kind: 'table', caption, columns, rows: first }]),
  }
}

const rowHeight = 27

type Point = readonly [x: string | number, y: number]

export const line = (style: string, [x1, y1]: Point, [x2, y2]: Point): Markup =>
  html`<line class="${style}" x1="${x1}" y1="${y1}" x2="${x2}" y2="${y2}" />`

const percent = (value: number): string => `${Math.round(value * 1000) / 1000}%`

/** The hatch pattern for bars that did not succeed. The drawings refer to it by its ID. */
export const patterns = html`<svg width="0" height="0" class="hidden" aria-hidden="true">
  <defs>
    <pattern id="hatch" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(45)">
      <rect class="hatchbg" width="6" height="6" />
      <line class="hatch" x1="1.5" y1="0" x2="1.5" y2="6" />
    </pattern>
  </defs>
</svg>`

/** Renders an entry of a legend: a small drawing, `width` pixels wide, and its meaning. */
export const legendEntry = (width: number, shape: Markup, meaning: string): Markup =>
  html`<span
    ><svg class="key" width="${width}" height="11" aria-hidden="true">${shape}</svg> ${meaning}</span
  >`

const hatched = html`class="wrong" fill="url(#hatch)"`

const barEntry = (look: Markup, height: number, meaning: string): Markup =>
  legendEntry(18, html`<rect ${look} y="${(11 - height) / 2}" width="18" height="${height}" />`, meaning)

const legend = html`<p class="keys">
  ${barEntry(html`class="read"`, 4, 'read-only step')}
  ${barEntry(html`class="change"`, 9, 'step that makes changes')}
  ${barEntry(html`class="disrupt"`, 11, 'disruptive or destructive step')}
  ${barEntry(html`class="waiting"`, 6, 'waiting for a decision')} ${barEntry(hatched, 9, 'did not succeed')}
</p>`

function laneDrawing(name: string, rows: readonly (readonly Bar[])[], { scale }: Timeline): Markup {
  const height = rows.length * rowHeight + 3
  const wrong = rows.flat().filter(isWrong).length
  const count = counted(rows.flat().length, 'bar')
  return html`<svg
    width="100%"
    height="${height}"
    role="img"
    aria-label="${name}: ${count}${wrong === 0 ? '' : `, ${wrong} did not succeed`}; the table below has the same data"
  >
    ${breakLines(scale, height)}
    ${rows.map((row, at) => merged(row, scale).map((bar) => rect(bar, at, scale)))}
  </svg>`
}

const breakLines = (scale: Scale, height: number): Content =>
  scale.breaks.map(({ fromMs, toMs }) => {
    const middle = percent((scale.place(fromMs) + scale.place(toMs)) / 2)
    return line('break', [middle, 0], [middle, height])
  })

const heights: Readonly<Record<string, number>> = { read: 4, change: 9, disrupt: 11, destroy: 11 }

/** The minimum width, in percent, at which a bar gets a label above it. */
const leastLabelled = 5
const labelHeight = 13

function rect(bar: Bar & { readonly count?: number }, row: number, scale: Scale): Markup {
  const { fromMs, toMs, effect = 'read', label, status, count = 1 } = bar
  const height = status === 'waiting' ? 6 : (heights[effect] ?? 4)
  const from = scale.place(fromMs)
  const shape = status === 'waiting' ? 'waiting' : effect in heights ? effect : 'read'
  const tall = isWrong(bar) ? Math.max(height, 9) : height
  const place = html`x="${percent(Math.min(from, 99.8))}"
  y="${row * rowHeight + (rowHeight + labelHeight - tall) / 2}"
  width="${percent(Math.max(0.2, scale.place(toMs) - from))}" height="${tall}"`
  const title = html`<title>
    ${count > 1 ? `${counted(count, 'bar')}, starting with ` : ''}${truncatedWithCount(label, 200)},
    ${lasted(toMs - fromMs)}, ${status}
  </title>`
  const width = scale.place(toMs) - from
  // A nested SVG clips the label at the end of the bar.
  const name =
    width >= leastLabelled &&
    html`<svg
      class="label"
      x="${percent(from)}"
      y="${row * rowHeight}"
      width="${percent(width)}"
      height="${labelHeight}"
    >
      <text y="10">${truncatedWithCount(label, 100)}</text>
    </svg>`
  return html`<rect ${isWrong(bar) ? hatched : html`class="${shape}"`} ${place}>${title}</rect>${name}`
}

const isWrong = ({ status }: Bar): boolean => isTrouble(status)

/** Merges similar bars that are too close to be told apart. */
function merged(row: readonly Bar[], scale: Scale): readonly (Bar & { readonly count?: number })[] {
  const result: (Bar & { count?: number })[] = []
  for (const bar of row) {
    const last = result.at(-1)
    const isSmall = scale.place(bar.toMs) - scale.place(bar.fromMs) < 0.2
    const isNear = last !== undefined && scale.place(bar.fromMs) - scale.place(last.toMs) < 0.1
    if (isSmall && isNear && last.effect === bar.effect && isWrong(last) === isWrong(bar)) {
      const toMs = Math.max(last.toMs, bar.toMs)
      result[result.length - 1] = { ...last, toMs, count: (last.count ?? 1) + 1 }
    } else result.push(bar)
  }
  return result
}

/** Draws the time axis. Its labels must not overlap on a narrow screen. */
function axis({ whole, scale }: Timeline): Markup {
  const shown: number[] = []
  let free = 0
  for (const ms of ticksOf(whole, (12 * (whole.toMs - whole.fromMs)) / scale.keptMs)) {
    const place = scale.place(ms)
    if (place < free || place >= 90 || scale.breaks.some((gap) => ms > gap.fromMs && ms < gap.toMs)) continue
    shown.push(ms)
    free = place + 17
  }
  const fine = whole.toMs - whole.fromMs < 10_000
  return html`<svg width="100%" height="20" aria-hidden="true">
    ${shown.map((ms) => {
      const x = percent(scale.place(ms))
      return html`${line('rule', [x, 0], [x, 5])}
        <text x="${x}" y="16">${clock(ms).slice(0, fine ? 12 : 8)}</text>`
    })}
  </svg>`
}

/** Shows the failure tolerance over time: how many more members can fail without losing quorum. */
export function marginBlocks(report: Report): Blocks {
  const { margin } = report
  const [first, last] = [margin[0], margin.at(-1)]
  if (first === undefined || last === undefined) return []
  const { whole, scale } = timelineOf(report)
  const points = margin.filter(
    (point, at) => margin[at - 1]?.margin !== point.margin || margin[at - 1]?.voters !== point.voters,
  )
  const said = (point: { readonly margin: number }) => (point.margin < 0 ? 'no quorum' : String(point.margin))
  const lowest = margin.reduce((low, point) => (point.margin < low.margin ? point : low))
  return [
    paragraph(
      phrase`Number of members that can fail without losing quorum: ${said(first)} at the start, ${said(lowest)} at the lowest observation (step ${codePart(lowest.step)}, ${time(lowest.atMs)}) and ${last.margin} at the end. It may have been lower between observations, as while a member restarted.${lowest.margin < 0 && ownText(' A value below 0 means that quorum was lost.')}`,
    ),
    { kind: 'drawing', markup: lane('tolerance', curve(points, whole, scale)) },
    foldedTable(
      'Changes in failure tolerance',
      [
        ['Time', 'short'],
        ['Step', 'key'],
        ['Voting members', 'number'],
        ['Quorum', 'number'],
        ['Tolerance', 'number'],
      ],
      points.map((point) => [time(point.atMs), point.step, point.voters, point.quorum, point.margin]),
    ),
  ]
}

function curve(points: readonly MarginPoint[], whole: Stretch, scale: Scale): Markup {
  const values = points.map(({ margin }) => margin)
  const [top, bottom] = [Math.max(1, ...values), Math.min(0, ...values)]
  const step = Math.max(4, Math.min(26, 130 / Math.max(1, top - bottom)))
  const height = (top - bottom) * step + 22
  const y = (value: number): number => (top - value) * step + 10
  const levels = Array.from({ length: top - bottom + 1 }, (_, at) => bottom + at).filter(
    (value) => top - bottom < 8 || value % 5 === 0,
  )
  return html`<svg
    width="100%"
    height="${height}"
    role="img"
    aria-label="Failure tolerance over time; the table below has the same data"
  >
    ${levels.map(
      (value) =>
        html`${line(value === 0 ? 'zero' : 'rule', [0, y(value)], ['100%', y(value)])}
          <text x="100%" dx="7" y="${y(value) + 4}">${value}</text>`,
    )}
    ${points.map(({ atMs, margin, step: seenBy }, at) => {
      const next = points[at + 1]
      const [from, to] = [percent(scale.place(atMs)), percent(scale.place(next?.atMs ?? whole.toMs))]
      const tone = margin < 0 ? 'low' : ''
      return html`${line(`curve ${tone}`, [from, y(margin)], [to, y(margin)])}
        ${next && line(`curve ${tone}`, [to, y(margin)], [to, y(next.margin)])}
        <circle class="dot ${tone}" cx="${from}" cy="${y(margin)}" r="3.5"
          ><title>${seenBy}: ${margin}</title></circle
        >`
    })}
  </svg>`
}
