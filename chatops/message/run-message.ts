import { identityText } from '../../dsl/policy/person.ts'
import { incidentWorkflow } from '../../dsl/program/incident.ts'
import type { ActionProgress, RunSnapshot } from '../../client/run.ts'
import { asText } from '../../dsl/expression/expression.ts'
import { availabilityLines } from '../../views/availability.ts'
import { elapsed } from '../../dsl/util/duration.ts'
import { standingInOneLine } from '../../dsl/inventory/member-status.ts'
import { reportPage } from '../../views/pages/run-page.ts'
import type { Json } from '../../dsl/program/program.ts'
import type { StepView } from '../../workflows/contract/ports.ts'
import { type Message, withText } from './message.ts'
import {
  item,
  type Line,
  linesOf,
  type Span,
  spanText,
  text,
  textLines,
  title,
} from '../../views/run/lines.ts'
import { stateWords, shareOf, stepAppearances, stepNotes } from '../../views/run/run.ts'
import { resultLines } from '../../views/run/result.ts'
import { countOf } from '../../dsl/util/text.ts'
import { downLines, isBeforeStart } from '../../views/run/headline.ts'
import { type RunLayout, runLayout, titleOf } from '../../views/run/layout.ts'

/** Renders a run's status. It has no live timer, so the message only needs editing when something changes. */
export function runMessage(run: RunSnapshot): Message {
  const { startedMs, endedMs, open, sight } = run
  const { headline, state, requester, steps, ...layout } = runLayout(run)
  const time =
    endedMs === undefined
      ? `${isBeforeStart(run) ? 'submitted' : 'started'} at ${clock(run.status?.startedMs ?? startedMs)}`
      : elapsed(endedMs - startedMs)
  return {
    lines: linesOf(
      headline,
      title(
        `${state.sign} ${layout.title}: ${state.word}, ${time}${requester && `, requested by ${requester}`}`,
      ),
      stepLines(steps, run),
      open && sight !== undefined && sight.members.length > 0 && text(standingText(sight)),
      layout.situation,
      layout.unconfirmed,
      layout.isPaused && text('Say "resume" to continue.'),
      // A busy worker comes and goes, and each change would edit the message.
      !run.busy && layout.silence,
      text(...linkSpans(run)),
    ),
  }
}

const clock = (ms: number): string => `${new Date(ms).toISOString().slice(11, 19)} UTC`

/**
 * Summarizes the cluster's health, with a timestamp if it is stale. Unless a user is watching the run, the worker polls
 * the members only in some steps.
 */
const standingText = (sight: NonNullable<RunSnapshot['sight']>): string =>
  `${standingInOneLine(sight, sight.atMs)}${Date.now() - sight.atMs > 30_000 ? `, as of ${clock(sight.atMs)}` : ''}`

/** Renders a run's result with a link to its report. If the run did not succeed, mentions the given accounts. */
export function endMessage(
  run: RunSnapshot,
  auditUrl: string | undefined,
  mention: readonly string[],
): Message {
  const { ending, startedMs, endedMs = startedMs, availability, recovery } = run
  const outputs = ending?.phase === 'done' ? ending.result.outputs : undefined
  if (outputs && run.runbook === incidentWorkflow) return incidentEnd(run, outputs, auditUrl)
  const { problems } = outputs ?? {}
  const found = Array.isArray(problems) ? problems.length : 0
  const sign = outputs === undefined ? '❌' : found > 0 ? '⚠️' : '✅'
  const verdict = found === 0 ? '' : `, with ${countOf(found, 'problem')}`
  return {
    lines: linesOf(
      outputs === undefined && downLines(run.status?.down),
      title(`${sign} ${titleOf(run)}: ${stateWords(run)} after ${elapsed(endedMs - startedMs)}${verdict}`),
      ending !== undefined &&
        ending.phase !== 'done' &&
        firstLines(
          `${ending.message}${run.by ? `\nStarted by ${identityText({ ...run, by: run.by })}.` : ''}`,
        ),
      resultLines(outputs, recovery).map((line) => ({
        ...line,
        spans: line.spans.map((span) => withText(span, inChat(spanText(span)))),
      })),
      ending?.phase === 'done' &&
        ending.result.skipped?.map(({ summary, reason }) => item(`Skipped: ${summary} (${reason})`)),
      availability && availabilityLines(availability).map((line) => item(line)),
      text(...linkSpans(run), '  ', reportSpan(run.id, auditUrl)),
    ),
    ...(outputs === undefined && mention.length > 0 && { mention }),
  }
}

/** Renders an incident's diagnosis while its plan is still being created. */
export function diagnosisMessage(run: RunSnapshot): Message | undefined {
  const { note } = run.status?.view.steps.find(({ status }) => status === 'running') ?? {}
  return note === undefined || !run.open
    ? undefined
    : { lines: linesOf(title(`🔔 ${titleOf(run)}`), firstLines(inChat(note))) }
}

function incidentEnd(
  run: RunSnapshot,
  { healthy, findings = [] }: Readonly<Record<string, Json>>,
  auditUrl: string | undefined,
): Message {
  const [sign, state] = healthy === true ? ['✅', 'is healthy'] : ['⚠️', 'could not be confirmed healthy']
  return {
    lines: linesOf(
      title(`${sign} ${run.status?.title ?? 'Alert'}: ${run.cluster ?? 'the cluster'} ${state}`),
      firstLines(inChat([findings].flat().map(asText).join('\n'))),
      text(...linkSpans(run), '  ', reportSpan(run.id, auditUrl)),
    ),
  }
}

const FINISHED_STEPS_SHOWN = 2

/** Lists the current steps and the most recently finished ones, with counts for the other steps. */
function stepLines(
  { all, current, finished, working }: RunLayout['steps'],
  { progress: [progress], open }: RunSnapshot,
): readonly Line[] {
  const pending = all.length - current.length - finished.length
  const earlier = finished.slice(0, -FINISHED_STEPS_SHOWN)
  const skipped = earlier.filter(({ status }) => status === 'skipped')
  const others = earlier.length - skipped.length
  return linesOf(
    others > 0 && text(`✔ ${countOf(others, 'earlier step')}`),
    skipped.length > FINISHED_STEPS_SHOWN
      ? text(`${stepAppearances.skipped.sign} ${countOf(skipped.length, 'skipped step')}`)
      : skipped.map((step) => stepLine(step)),
    finished.slice(-FINISHED_STEPS_SHOWN).map((step) => stepLine(step)),
    current.map((step) => stepLine(step, step === working ? progress : undefined)),
    open && pending > 0 && text(`○ ${pending} to go`),
  )
}

function stepLine(step: StepView, progress?: ActionProgress): Line {
  const notes = stepNotes(
    step.status === 'skipped' ? step : { ...step, note: '' },
    progress && progressText(progress),
  )
  return text(
    `${stepAppearances[step.status].sign} ${step.summary}${notes.length === 0 ? '' : `  (${notes.join(', ')})`}`,
  )
}

function progressText(progress: ActionProgress): string {
  const { text: note = '', holds, attempt } = progress
  const share = shareOf(progress)
  // A gate's text includes a seconds counter, which would force constant edits.
  return [
    holds ? 'condition met' : note,
    share && `${share.percent}%, ${share.amounts}`,
    attempt > 1 && `attempt ${attempt}`,
  ]
    .filter(Boolean)
    .join(', ')
}

const linkSpans = ({ id, link, consoleLink }: RunSnapshot): readonly Span[] => [
  { kind: 'code', text: id },
  ...(consoleLink === undefined ? [] : ['  ', { kind: 'link', text: 'Console', url: consoleLink } as const]),
  ...(link === undefined ? [] : ['  ', { kind: 'link', text: 'Temporal UI', url: link } as const]),
]

function reportSpan(run: string, auditUrl: string | undefined): Span {
  if (auditUrl === undefined) return { kind: 'code', text: `quorate audit report ${run}` }
  return { kind: 'link', text: 'Report', url: reportPage(auditUrl, run) }
}

const MOST_LINES = 12

/** Returns the first lines of the text and a count of the omitted lines. */
function firstLines(written: string): readonly Line[] {
  const lines = textLines(written)
  const more = lines.length - MOST_LINES
  return linesOf(lines.slice(0, MOST_LINES), more > 0 && text(`… ${countOf(more, 'more line')}`))
}

/** Rewrites CLI commands in the text as their chat equivalents. */
const inChat = (written: string): string =>
  written
    .replace(/\bquorate run (\S+) (?:-c|--cluster) (\S+)/g, '@quorate run $1 on $2')
    .replace(/ (?:-i|--input) (?=\w+=)/g, ' ')
