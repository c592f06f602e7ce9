import { type Content, html } from '../audit/report/markup.ts'
import { lasted, moment } from '../audit/report/times.ts'
import { runPath } from '../audit/site/frame.ts'
import { ageHtml, roughly } from './markup.ts'
import { type StoredState, greenMs } from './observation.ts'
import { messageHtml } from '../audit/report/prose.ts'
import { systems } from '../dsl/systems.ts'

/** Answers whether a cluster could be restored from its backups if all members lost their data. */

const [currentMs, dayMs] = [75_000, 86_400_000]

/** Returns the latest time that is known to be restorable. */
export function backedUpUntil({ restorable, snapshotMs = 0 }: StoredState): number | undefined {
  const ends = (restorable?.timelines ?? [])
    .filter(({ state }) => state !== 'other' && state !== 'abandoned')
    .map(({ ranges }) => Date.parse(ranges.at(-1)?.until ?? '') || 0)
  // A later listing is better evidence, because the snapshot may have been deleted.
  return Math.max(...ends, snapshotMs > (restorable?.atMs ?? 0) ? snapshotMs : 0) || undefined
}

const answers = {
  yes: ['Yes', 'good', 'A backup exists, and the last drill passed.'],
  untested: ['Untested', 'warn', 'A backup exists, but no drill has passed in 90 days.'],
  drillFailed: ['In doubt', 'bad', 'A backup exists, but the last drill failed.'],
  damaged: [
    'In doubt',
    'bad',
    'A run has found a broken backup. Check them all with `quorate backups --verify`, and take a new one.',
  ],
  doubted: [
    'In doubt',
    'bad',
    'The last check found a problem that affects the latest backup. See the findings.',
  ],
  unconfirmed: ['In doubt', 'warn', 'Backups exist, but they are not confirmed as this cluster’s.'],
  no: ['Not from a backup', 'bad', 'No usable backup was found, so a recovery needs the data of a member.'],
  unreadable: ['Unknown', 'warn', 'A backup destination could not be read.'],
  unlisted: ['Unknown', 'warn', 'The backups have not been listed recently.'],
} as const

const doubting = new Set(systems.flatMap(({ backupFindings = [] }) => backupFindings))

export function readinessOf(state: StoredState, nowMs: number): keyof typeof answers {
  const { restorable, drill } = state
  if (restorable === undefined || nowMs - restorable.atMs > dayMs) return 'unlisted'
  const filled = restorable.timelines.filter(({ ranges }) => ranges.length > 0)
  if (backedUpUntil(state) === undefined)
    return restorable.unknown.length > 0 ? 'unreadable' : filled.length > 0 ? 'unconfirmed' : 'no'
  if (state.damage) return 'damaged'
  if (state.check?.diagnosis.findings.some(({ code }) => doubting.has(code))) return 'doubted'
  if (drill && drill.outcome !== 'done') return 'drillFailed'
  if (filled.some((one) => one.state === 'unknown')) return 'unconfirmed'
  return drill && nowMs - drill.atMs < 90 * dayMs ? 'yes' : 'untested'
}

const tile = (question: string, answer: Content, tone: string, note: Content) =>
  html`<div class="tile ${tone}">
    <span class="muted">${question}</span><strong>${answer}</strong><span class="note">${note}</span>
  </div>`

/** `offers` are links to the forms for a backup and for a drill. */
export function readinessHtml(
  state: StoredState,
  offers: Readonly<Record<'backup' | 'drill', Content>>,
): Content {
  const { restorable, drill } = state
  const nowMs = Date.now()
  const code = readinessOf(state, nowMs)
  const [answer, tone, why] = answers[code]
  const untilMs = state.damage || code === 'doubted' ? undefined : backedUpUntil(state)
  const isCurrent = restorable !== undefined && nowMs - restorable.atMs < currentMs
  // A continuous backup has advanced since it was listed, but a snapshot has only aged.
  const isFollowing =
    isCurrent &&
    restorable.timelines.some(
      ({ state: era, ranges }) => era === 'current' && ranges.at(-1)?.from !== ranges.at(-1)?.until,
    )
  const lossMs = untilMs && (isFollowing ? restorable.atMs : nowMs) - untilMs
  return html`<div class="tiles">
    ${tile('Could we recover now?', answer, tone === 'good' && nowMs - (restorable?.atMs ?? 0) > greenMs ? '' : tone, [messageHtml(why), restorable && [' Listed ', ageHtml(restorable.atMs), '.']])}
    ${tile(
      'How much would we lose?',
      lossMs === undefined
        ? code === 'no'
          ? 'Everything'
          : 'Unknown'
        : html`Up to <time>${roughly(lossMs)}</time>`,
      code === 'no' ? 'bad' : (lossMs ?? Infinity) > dayMs ? 'warn' : '',
      [
        untilMs === undefined
          ? 'If every member lost its data. '
          : html`The writes since <time>${moment(untilMs)} UTC</time>, if every member lost its data. `,
        state.check?.isQuorumLost
          ? lossMs !== undefined && 'This includes the outage, in which nothing is written.'
          : offers.backup,
      ],
    )}
    ${tile(
      'How long did the last drill take?',
      drill ? (drill.outcome === 'done' ? lasted(drill.tookMs ?? NaN) : 'It failed') : 'No drill yet',
      drill ? (drill.outcome === 'done' ? '' : 'bad') : 'warn',
      [drill && html`<a href="${runPath(drill.run)}">Finished ${ageHtml(drill.atMs)}</a>. `, offers.drill],
    )}
  </div>`
}
