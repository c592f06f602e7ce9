import { type Person, identityText } from '../../dsl/policy/person.ts'
import { shownOfRun } from '../../dsl/program/shown-steps.ts'
import { cached } from '../../dsl/util/cached.ts'
import { countOf, isoTime, present } from '../../dsl/util/text.ts'
import { item, linesOf, text, textLines, title } from '../../views/run/lines.ts'
import { type QuestionView, questionView } from '../../views/run/question.ts'
import {
  phaseAppearances,
  situationLines,
  stepAppearances,
  stepNotes,
  reachText,
} from '../../views/run/run.ts'
import type { StepView, Waiting } from '../contract/ports.ts'
import type { RunStatus } from '../contract/run-api.ts'
import { codeSpan, escaped } from '../interpreter/escaped.ts'
import { paragraphsOf } from './markdown-lines.ts'
import { downText } from '../../views/run/headline.ts'

export interface ChecklistInput
  extends Pick<RunStatus, 'title' | 'view' | 'paused' | 'queuedBehind' | 'down'>, Partial<Person> {
  readonly reason?: string | undefined
  readonly reportUrl?: string | undefined
  readonly reach?: RunStatus['reach']
  /** The run's page in the console. */
  readonly consoleUrl?: string | undefined
  /** Recovery statistics, as lines of text. */
  readonly recovery?: readonly string[] | undefined
  /** The outputs of a completed run, as Markdown. */
  readonly outputs?: readonly string[] | undefined
  /** Sentences that describe the run's outcome. */
  readonly outcome?: string
  /** The cluster's availability, as lines of text. */
  readonly availability?: readonly string[]
}

/**
 * Renders a run's state as Markdown for the workflow's current details, starting with any members that are down and any
 * question. Maximum size is about 40 kB.
 */
export function checklist(input: ChecklistInput): string {
  const { view, paused, outcome, consoleUrl, recovery = [], availability = [], outputs = [] } = input
  const question = view.waiting && questionView(view.waiting)
  const { down = [] } = input
  const parts = present([
    down.length > 0 && outcome === undefined && `**${escaped(downText(down), longText)}**`,
    `**${escaped(input.title)}**: ${phaseAppearances[view.phase].word}`,
    ...(question ? paragraphsOf([title(question.title), ...question.lead, text(question.how)]) : []),
    consoleUrl !== undefined &&
      `[${question ? '**Answer in the console**' : 'Open in the console'}](${consoleUrl})`,
    ...(view.waiting && question ? detailsOf(view.waiting, question) : []),
    ...origin(input),
    ...paragraphsOf(
      linesOf(
        input.reach && text(reachText(input.reach)),
        situationLines(input, true),
        textLines(outcome ?? '').slice(0, 12),
        recovery.map((line) => text(line)),
      ),
    ),
    paused && `To resume it: ${whereToClick} → \`resume\`.`,
    ...outputs,
    (outputs.length > 0 || question) && 'Steps:',
    steps(view.steps).join('\n'),
    ...(availability.length > 0
      ? paragraphsOf(['Availability:', ...availability].map((line) => text(line)))
      : []),
  ])
  return `${parts.join('\n\n')}\n`
}

function origin({ by, signer, reason, reportUrl }: ChecklistInput): readonly string[] {
  if (!by) return []
  const report = reportUrl === undefined ? '' : ` [Report](${reportUrl})`
  return [
    `Started by ${escaped(identityText({ by, signer }))}${reason ? `: ${escaped(reason, longText)}` : ''}.${report}`,
  ]
}

/** The button and menu item on the run's page in the Temporal UI. */
const whereToClick = '*More Actions* → *Send an Update*'

/**
 * Renders a question's details. Each way to answer includes the question number, so that a late answer never applies to
 * the next question.
 */
function detailsOf(waiting: Waiting, { choices, evidence, terms }: QuestionView): readonly string[] {
  const { ask, approval, signedOnly, sinceMs, failure } = waiting
  const fields = present([
    ask !== undefined && `"ask": ${ask}`,
    approval?.typed !== undefined && `"typed": ${JSON.stringify(approval.typed)}`,
    approval?.answer && '"value": "…"',
    '"by": "…", "comment": "…"',
  ])
  const command = `\`quorate ${choices[0]?.kind}${ask === undefined ? '' : ` --ask ${ask}`}\``
  return [
    signedOnly
      ? `To answer, use the console, the chat room, or ${command} with your key:`
      : `To answer here: ${whereToClick}, with ${codeSpan(`{${fields.join(', ')}}`, longText)}. Or use ${command}:`,
    ...paragraphsOf([
      ...choices.map(({ kind, effect }) => item({ kind: 'code', text: kind }, `: ${effect}`)),
      title('Details'),
      ...evidence,
      text(
        `Step ${failure.step}${ask === undefined ? '' : `, question ${ask}`}, waiting since ${isoTime(sinceMs)}.`,
      ),
      ...terms,
    ]),
  ]
}

const before = 15
const after = 45

/** Renders the steps around the current one, or all steps if there are only a few. */
function steps(all: readonly StepView[]): readonly string[] {
  const views = shownOfRun(all)
  const here = views.findLastIndex(({ status }) => status !== 'pending')
  const from = Math.max(0, Math.min(here - before, views.length - before - after))
  const shown = views.slice(from, from + before + after)
  const rest = views.length - from - shown.length
  return [
    ...(from > 0 ? [`- … ${countOf(from, 'earlier step')}`] : []),
    ...shown.map(line),
    ...(rest > 0 ? [`- … ${countOf(rest, 'more step')}`] : []),
  ]
}

/**
 * The Temporal UI cannot render checkboxes or nested lists, so both are drawn with characters. Cached because few lines
 * change at a time.
 */
const line = cached((step: StepView): string => {
  const said = stepNotes(step).map((note) => escaped(note))
  const indent = '\u2003'.repeat(Math.min(step.depth, deepest))
  return `- ${indent}${stepAppearances[step.status].sign} ${escaped(step.summary)}${said.length > 0 ? ` (${said.join(', ')})` : ''}`
})

const deepest = 6
const longText = 1500
