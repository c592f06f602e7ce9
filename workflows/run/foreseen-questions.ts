import { mayCause } from '../../dsl/policy/policy-fits.ts'
import { covers, type Harm, harmText } from '../../dsl/program/harm.ts'
import { hooksText } from '../../dsl/program/hooks.ts'
import { startTimeText, type StartTime } from '../../dsl/program/start-time.ts'
import { defined } from '../../dsl/util/json.ts'
import { firstLines, present, shortened } from '../../dsl/util/text.ts'
import { laterQuestionsText } from '../../views/run/run.ts'
import type { Plan, PlannedApproval } from '../contract/plan.ts'
import type { Approval } from '../contract/ports.ts'
import type { LoadedRun } from '../contract/run-api.ts'
import type { ChangesAtStart, EarlierApproval } from '../contract/scheduled-run.ts'
import { requiresApproval, withRequirements } from '../decisions/requirements.ts'
import { escaped } from '../interpreter/escaped.ts'
import { isAboutLoss, stepAt } from './earlier-approvals.ts'

/** The questions that a scheduled run asks before it starts. */

export interface ForeseenQuestion extends Pick<EarlierApproval, 'step' | 'terms' | 'shown'> {
  readonly summary: string
  readonly text: string
  readonly brief?: string
}

export interface ForeseenQuestions {
  readonly questions: readonly ForeseenQuestion[]
  /** Summaries of the questions that cannot be answered before the start. */
  readonly later: readonly string[]
}

export type ForeseenPlan = Pick<Plan, 'steps' | 'approvals' | 'verdict' | 'cluster'>

type Run = Pick<LoadedRun, 'program' | 'requirements'>

export function foresee(plan: ForeseenPlan, run: Run): ForeseenQuestions {
  const early = plan.approvals.filter((one) => canBeAskedNow(one, plan))
  const questions = early.map((one) => questionOfStep(one, run))
  const harm = harmToApprove(plan, run)
  const ofPolicy = harm &&
    !questions.some(({ terms }) => terms.harm && covers(terms.harm, harm)) && {
      summary: `allow ${harmText(harm)}`,
      text: `The run will cause ${harmText(harm)}. The policy requires approval first.\n${hooksText(run.program) ?? ''}`,
      terms: withRequirements({ harm }, run.requirements),
    }
  const later = plan.approvals.filter((one) => !early.includes(one)).map(({ summary }) => summary)
  return { questions: [...questions, ...(ofPolicy ? [ofPolicy] : [])], later: [...new Set(later)] }
}

/** A question without an impact that follows a change is there for someone to look at the result. */
function canBeAskedNow(asked: PlannedApproval, { steps }: ForeseenPlan): boolean {
  const at = steps.findIndex(({ step }) => step === asked.step)
  const isKnown = asked.consequences?.length
    ? asked.consequences.every(({ kind, text }) => text !== '…' && (kind === 'note' || !text.includes('…')))
    : !asked.message.includes('…')
  const followsChange = steps
    .slice(0, at)
    .some((step) => isChange(step) || (step.kind === 'manual' && step.happens !== 'no'))
  return (
    steps[at]?.kind === 'approve' &&
    steps[at].happens === 'yes' &&
    isKnown &&
    !isAboutLoss(asked) &&
    (asked.harm !== undefined || !followsChange)
  )
}

const isChange = ({ effect = 'read', happens }: Plan['steps'][number]): boolean =>
  effect !== 'read' && happens !== 'no'

function questionOfStep(asked: PlannedApproval, { program, requirements }: Run): ForeseenQuestion {
  const { step, summary, message, text = message, brief, by, people, harm, consequences } = asked
  const source = stepAt(program, step)
  const notRequester = source?.kind === 'approve' ? source.notRequester : undefined
  return {
    step,
    summary,
    text,
    ...defined({ brief }),
    terms: withRequirements(defined({ by, people, notRequester, harm }), requirements),
    shown: { message, ...defined({ consequences }) },
  }
}

/** A plan that a guard has stopped lacks the later steps, so the program stands in for it. */
function harmToApprove({ steps, verdict, cluster = '' }: ForeseenPlan, { program, requirements }: Run) {
  const changes = steps.filter(isChange)
  const kind = (['disruption', 'change'] as const).find((one) =>
    verdict.kind === 'refused'
      ? mayCause(program, one)
      : changes.some(({ effect }) => one === 'change' || effect === 'disrupt'),
  )
  return kind && requiresApproval(kind, requirements) ? ({ cluster, kind } satisfies Harm) : undefined
}

/** The question that a run asks after a change if its plan has none. */
export const startNowQuestion: ForeseenQuestion = { summary: 'start the run now', text: '', terms: {} }

/** Says when the run would start, and what has changed if it asks again. */
export function approvalBeforeStart(
  { text, brief = shortened(text, 4000), terms }: ForeseenQuestion,
  { later }: Pick<ForeseenQuestions, 'later'>,
  scheduled: StartTime,
  changed: ChangesAtStart | undefined,
): Approval {
  const time = startTimeText(scheduled)
  const head = changed
    ? [`The run was scheduled for ${time}, and has not started.`, ...changed.changes]
    : [`The run is scheduled for ${time}.`]
  const tail = present([
    changed
      ? 'If you approve, it starts now.'
      : 'If you approve, it starts as soon as that time has come, unless something has changed.',
    later.length > 0 && laterQuestionsText(later),
  ])
  const lead = firstLines(head, 6, (count) => `${count} more in the details.`)
  const lines = (...parts: readonly string[]) =>
    parts.flatMap((part) => part.trim().split('\n')).filter(Boolean)
  return {
    ...terms,
    message: [...head, ...lines(text), ...tail].join('\n'),
    ...(changed?.difference.length && { difference: changed.difference }),
    markdown: '',
    brief: lines(...lead, brief, ...tail)
      .map((line) => escaped(line, 4000))
      .join('  \n'),
  }
}
