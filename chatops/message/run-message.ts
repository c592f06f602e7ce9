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
import { inChatWords } from './copyable.ts'
import { botCommand, type Message } from './message.ts'
import { code, item, type Line, linesOf, type Span, text, textLines, title } from '../../views/run/lines.ts'
import { stateWords, shareOf, stepAppearances, stepNotes } from '../../views/run/run.ts'
import { detailLines, resultLines } from '../../views/run/result.ts'
import { countOf } from '../../dsl/util/text.ts'
import { downLines, isBeforeStart } from '../../views/run/headline.ts'
import { runLayout, type StepList, titleOf } from '../../views/run/layout.ts'

/** Renders a run's status. It has no live timer, so the message only needs editing when something changes. */
export function runMessage(run: RunSnapshot): Message {
  const { startedMs, endedMs, open, sight } = run
  const { headline, state, steps, ...layout } = runLayout(run)
  // The signature of a run that is starting has not been checked yet.
  const requester =
    run.signer === undefined && (run.phase ?? 'starting') === 'starting' ? '' : layout.requester
  const time =
    endedMs === undefined
      ? `${isBeforeStart(run) ? 'submitted' : 'started'} at ${clock(run.status?.startedMs ?? startedMs)}`
      : elapsed(endedMs - startedMs)
  return {
    whole: detailsCommand(run),
    lines: linesOf(
      inChatWords(headline),
      title(
        `${state.sign} ${layout.title}: ${state.word}, ${time}${requester && `, requested by ${requester}`}`,
      ),
      stepLines(steps.short, run),
      open && sight !== undefined && sight.members.length > 0 && text(standingText(sight)),
      layout.situation,
      layout.unconfirmed,
      layout.isPaused && text('To continue: ', botCommand('resume', run.id)),
      // A busy worker comes and goes, and each change would edit the message.
      !run.busy && layout.silence,
      text(...linkSpans(run), '  All steps: ', botCommand('details')),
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
  const { ending, availability, recovery, by } = run
  const result = ending?.phase === 'done' ? ending.result : undefined
  if (result && run.runbook === incidentWorkflow) return incidentEnd(run, result.outputs, auditUrl)
  const { cause } = runLayout(run)
  return {
    whole: detailsCommand(run),
    lines: inChatWords(
      linesOf(
        outcomeLines(run),
        cause !== '' && firstLines(cause, run),
        cause !== '' && by !== undefined && text(`Started by ${identityText({ ...run, by })}.`),
        resultLines(result?.outputs, recovery),
        result?.skipped?.map(({ summary, reason }) => item(`Skipped: ${summary} (${reason})`)),
        // A recovery's result has its outage already.
        availability && !recovery && availabilityLines(availability).map((line) => text(line)),
        text('More: ', code(detailsCommand(run))),
        text(...linkSpans(run), '  ', reportSpan(run.id, auditUrl)),
      ),
    ),
    ...(result === undefined && mention.length > 0 && { mention }),
  }
}

/** Returns the members that a run has left down, and then how it ended. */
function outcomeLines(run: RunSnapshot): readonly Line[] {
  const { ending, startedMs, endedMs = startedMs, down = [] } = run
  const outputs = ending?.phase === 'done' ? ending.result.outputs : undefined
  const { problems } = outputs ?? {}
  const found = Array.isArray(problems) ? problems.length : 0
  const sign = outputs === undefined ? '❌' : found + down.length > 0 ? '⚠️' : '✅'
  const verdict = found === 0 ? '' : `, with ${countOf(found, 'problem')}`
  return linesOf(
    downLines(down, true),
    title(`${sign} ${titleOf(run)}: ${stateWords(run)} after ${elapsed(endedMs - startedMs)}${verdict}`),
  )
}

const MOST_DETAILED_STEPS = 60

/** Renders what the status and the result leave out: all phases and changes, the whole error and the other outputs. */
export function runDetailsMessage(run: RunSnapshot): Message {
  const { id, open, ending, availability, recovery } = run
  const { headline, state, cause, steps, ...layout } = runLayout(run)
  const outputs = ending?.phase === 'done' ? ending.result.outputs : undefined
  const { earlier, shown, later } = steps.short.around(steps.outline, MOST_DETAILED_STEPS)
  const rows = shown.map((step) => (step.role === 'phase' ? title(step.summary) : stepLine(step)))
  return {
    lines: inChatWords(
      linesOf(
        open ? [...headline, title(`${state.sign} ${layout.title}: ${state.word}`)] : outcomeLines(run),
        layout.silence,
        cause !== '' && textLines(cause),
        resultLines(outputs, recovery),
        detailLines(outputs, recovery),
        availability && availabilityLines(availability).map((line) => text(line)),
        [...earlier.map((note) => text(note)), ...rows, ...later.map((note) => text(note))],
        text('Everything: ', code(`quorate show ${id} --json`)),
      ),
    ),
  }
}

/** Renders an incident's diagnosis while its plan is still being created. */
export function diagnosisMessage(run: RunSnapshot): Message | undefined {
  const { note } = run.status?.view.steps.find(({ status }) => status === 'running') ?? {}
  return note === undefined || !run.open
    ? undefined
    : { lines: linesOf(title(`🔔 ${titleOf(run)}`), inChatWords(firstLines(note, run))) }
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
      inChatWords(firstLines([findings].flat().map(asText).join('\n'), run)),
      text(...linkSpans(run), '  ', reportSpan(run.id, auditUrl)),
    ),
  }
}

const FINISHED_STEPS_SHOWN = 2

/** Lists the current steps and the most recently finished ones, with counts for the other steps. */
function stepLines(
  { all, ...steps }: StepList,
  { progress: [progress], open }: RunSnapshot,
): readonly Line[] {
  // The outline repeats a phase's heading after each inner phase. Only the innermost one that has been reached is shown.
  const reached = all.findLastIndex(({ role, status }) => role !== 'phase' && status !== 'pending')
  const heading = all.slice(0, Math.max(1, reached)).findLast(({ role }) => role === 'phase')
  const current = steps.current.filter((step) => step.role !== 'phase' || step === heading)
  const working = open && current.findLast(({ status }) => status === 'running')
  const finished = steps.finished.filter(({ role }) => role !== 'phase')
  const pending = all.filter(
    (step) => step.status === 'pending' && step.role !== 'phase' && !current.includes(step),
  ).length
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

export function reportSpan(run: string, auditUrl: string | undefined): Span {
  if (auditUrl === undefined) return { kind: 'code', text: `quorate audit report ${run}` }
  return { kind: 'link', text: 'Report', url: reportPage(auditUrl, run) }
}

const MOST_LINES = 12

/** Returns the first lines of the text and a count of the omitted lines. */
function firstLines(written: string, run: RunSnapshot): readonly Line[] {
  const lines = textLines(written)
  const more = lines.length - MOST_LINES
  return linesOf(
    lines.slice(0, MOST_LINES),
    more > 0 && text(`… ${countOf(more, 'more line')}: `, code(detailsCommand(run))),
  )
}

const detailsCommand = ({ id }: RunSnapshot): string => `@quorate details ${id}`
