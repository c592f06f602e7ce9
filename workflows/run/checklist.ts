import { asOwner } from '../../dsl/policy/owner.ts'
import type { Person } from '../../dsl/policy/person.ts'
import { cached } from '../../dsl/util/cached.ts'
import { isoTime, present } from '../../dsl/util/text.ts'
import { item, linesOf, text, textLines, title } from '../../views/run/lines.ts'
import { type QuestionView, questionView } from '../../views/run/question.ts'
import { isFinalPhase, stepAppearances, stepNotes } from '../../views/run/run.ts'
import type { StepView, Waiting } from '../contract/ports.ts'
import type { RunStatus } from '../contract/run-api.ts'
import { codeSpan, escaped } from '../interpreter/escaped.ts'
import { paragraphsOf } from './markdown-lines.ts'
import { type RunLayout, runLayout } from '../../views/run/layout.ts'

export interface ChecklistInput
  extends
    Pick<RunStatus, 'title' | 'view' | 'paused' | 'queuedBehind' | 'down' | 'unconfirmed'>,
    Pick<RunStatus, 'scheduled' | 'laterQuestions' | 'isReset'>,
    Partial<Person> {
  readonly run?: RunStatus['run']
  readonly needsOwner?: true | undefined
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
  const { view, outcome, consoleUrl, recovery = [], availability = [], outputs = [] } = input
  const question = !input.isReset && view.waiting && questionView(view.waiting)
  const layout = runLayout({ ...input, open: true, phase: view.phase, status: input, progress: [] })
  const parts = present([
    ...paragraphsOf(layout.headline),
    `**${escaped(layout.title)}**: ${input.isReset ? 'reset' : layout.state.word}`,
    !input.isReset && !isFinalPhase(view.phase) && unlessTerminated,
    ...paragraphsOf(layout.unconfirmed),
    ...(question ? paragraphsOf([title(question.title), ...question.lead, text(question.how)]) : []),
    consoleUrl !== undefined &&
      `[${question ? '**Answer in the console**' : 'Open in the console'}](${consoleUrl})`,
    ...(view.waiting && question ? detailsOf(view.waiting, question, input) : []),
    ...paragraphsOf(
      linesOf(
        layout.situation,
        textLines(outcome ?? '').slice(0, 12),
        recovery.map((line) => text(line)),
      ),
    ),
    layout.isPaused && `To resume it: ${whereToClick} → \`resume\`.`,
    ...outputs,
    ...origin(layout, input),
    ...paragraphsOf([text(layout.reach)]),
    (outputs.length > 0 || question) && layout.steps.outline.length > 0 && 'Steps:',
    stepLines(layout).join('\n'),
    ...(availability.length > 0
      ? paragraphsOf(['Availability:', ...availability].map((line) => text(line)))
      : []),
  ])
  return `${parts.join('\n\n')}\n`
}

/** A terminated workflow runs no more code, so its details stay as they were. Only the UI's own status changes. */
const unlessTerminated = '*If the status above is Terminated, the run has ended here and takes no decisions.*'

function origin({ requester }: RunLayout, { reason, reportUrl }: ChecklistInput): readonly string[] {
  if (requester === '') return []
  const report = reportUrl === undefined ? '' : ` [Report](${reportUrl})`
  return [`Started by ${escaped(requester)}${reason ? `: ${escaped(reason, longText)}` : ''}.${report}`]
}

/** The button and menu item on the run's page in the Temporal UI. */
const whereToClick = '*More Actions* → *Send an Update*'

/**
 * Renders a question's details. Each way to answer includes the question number, so that a late answer never applies to
 * the next question.
 */
function detailsOf(
  waiting: Waiting,
  { choices, evidence, terms }: QuestionView,
  { needsOwner }: ChecklistInput,
): readonly string[] {
  const { ask, approval, signedOnly, sinceMs, failure } = waiting
  const fields = present([
    ask !== undefined && `"ask": ${ask}`,
    approval?.typed !== undefined && `"typed": ${JSON.stringify(approval.typed)}`,
    approval?.answer && '"value": "…"',
    '"by": "…", "comment": "…"',
  ])
  const command = `\`quorate ${choices[0]?.kind}${ask === undefined ? '' : ` --ask ${ask}`}\``
  const here = `${whereToClick}, with ${codeSpan(`{${fields.join(', ')}}`, longText)}`
  return [
    signedOnly
      ? `To answer, use the console, the chat room, or ${command} with your key:`
      : needsOwner
        ? `The worker's owner answers in the console, or with ${command} ${asOwner}. Your answer here waits until the owner confirms it: ${here}:`
        : `To answer here: ${here}. Or use ${command}:`,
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

/** Renders the phases and changes around the current one. The UI's timeline has every step. */
function stepLines({ steps }: RunLayout): readonly string[] {
  const { earlier, shown, later } = steps.short.around(steps.outline, 60, 15)
  return [...earlier.map((note) => `- ${note}`), ...shown.map(line), ...later.map((note) => `- ${note}`)]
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
