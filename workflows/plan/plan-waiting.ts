import { answerRule } from '../../dsl/program/answer.ts'
import { holds } from '../../dsl/expression/expression.ts'
import { findOpening, waitedTimeOf } from '../../dsl/expression/waited-time.ts'
import { areAccepted, codesOf, type Consequence, consequencesIn } from '../../dsl/program/consequence.ts'
import { type Harm, harmIn, type HarmKind, harmKinds, isAtLeast } from '../../dsl/program/harm.ts'
import type {
  ApproveStep,
  AskStep,
  Expression,
  QuestionStep,
  TimeTemplates,
  WaitStep,
} from '../../dsl/program/program.ts'
import { orElse } from '../../dsl/util/attempt.ts'
import { defined, mapValues, recordOf, type Values } from '../../dsl/util/json.ts'
import { capitalized, isoTime, messageOf } from '../../dsl/util/text.ts'
import { longForm, shortForm } from '../../views/run/consequences.ts'
import { requiresApproval } from '../decisions/requirements.ts'
import { answerSpecOf, withEvidence, withHooksNamed } from '../interpreter/approval.ts'
import { consequencesOf } from '../interpreter/consequences.ts'
import { renderText, withoutBold } from '../interpreter/summary.ts'
import { reachable } from '../interpreter/wait.ts'
import {
  certaintyOf,
  knownValues,
  predictAll,
  predictEach,
  type Prediction,
  predictTemplate,
} from './plan-knowledge.ts'
import type { PlanContext, PlanLines } from './plan-lines.ts'

/** Plans the steps that wait for a user or for a point in time. */

/**
 * Returns the condition under which a run asks for approval. A pre-approval is considered only if it will be accepted.
 */
export function conditionToAsk(
  lines: PlanLines,
  step: ApproveStep,
  here: PlanContext,
): Expression | undefined {
  const { acceptsInAdvance } = lines.start
  if (step.inAdvance === undefined || acceptsInAdvance === undefined) return step.if
  const harm = predictHarm(lines, step, here)
  // Compare only the kinds of impact, because an approval's limits are often not known until the run.
  const isCovered =
    step.covers &&
    lines.notes.approvals.some(
      (before) => before.harm && isAtLeast(before.harm.kind, harm?.kind ?? 'data-loss'),
    )
  return isCovered || acceptsInAdvance({ ...step, ...(harm && { harm }) }) ? step.if : step.inAdvance.if
}

/** Adds a step's warnings to the plan, because the requester should see them even if nobody is asked. */
export function noteWarnings({ notes }: PlanLines, step: ApproveStep, here: PlanContext): void {
  const values = knownValues(here)
  const condition = step.inAdvance ? step.inAdvance.if : step.if
  if (condition && orElse(() => holds(condition, values)) !== true) return
  for (const { kind, text } of orElse(() => consequencesOf(step, values)) ?? [])
    if (kind === 'warning') notes.warnings.add(capitalized(text))
}

/** Predicts that a run will not ask, as `isSettled` in the interpreter decides. */
export function willNotAsk(lines: PlanLines, step: ApproveStep, here: PlanContext): boolean {
  const { approvals } = lines.notes
  const isApproved = (kind: HarmKind) => approvals.some(({ harm }) => harm && isAtLeast(harm.kind, kind))
  const named = step.whenRequired && predictTemplate(step.whenRequired, here)
  const required = harmKinds.find((kind) => named?.kind === 'value' && named.value === kind)
  if (required) return !requiresApproval(required, lines.start.requirements) || isApproved(required)
  const harm = predictHarm(lines, step, here)
  const codes = approvals.flatMap((before) => before.codes ?? [])
  if (!step.consequences || !harm || !isApproved(harm.kind) || codes.length === 0) return false
  const known = orElse(() => consequencesOf(step, knownValues(here)))
  if (known) return areAccepted(known, codes)
  // Consequences that are written out in the runbook have no codes unless it gives them some.
  if (step.consequences.some(({ value }) => value.kind === 'map' && !('code' in value.entries))) return false
  lines.notes.leaveOpen('The run asks again if it finds a consequence that was not approved.')
  return true
}

/** Predicts the impact that a step asks to have approved. Omits limits that are not known until the run. */
function predictHarm(lines: PlanLines, { covers }: ApproveStep, here: PlanContext): Harm | undefined {
  if (covers?.kind !== 'map') return undefined
  return harmIn({ ...predictEach(covers.entries, here).known, cluster: lines.start.locked ?? '' })
}

export function planQuestion(lines: PlanLines, step: QuestionStep, here: PlanContext): void {
  const allows = step.kind === 'ask' ? allowedBy(step, here) : undefined
  if (allows?.kind === 'wrong') return lines.addFailing(step, here, allows)
  const values = knownValues(here)
  const consequences = predictConsequences(step, values)
  const long = longForm(consequences ?? []).join('\n')
  const asks = withEvidence(long, renderText(step.message, values))
  const brief = consequences
    ? shortForm(consequences).join('\n')
    : step.brief && renderText(withoutBold(step.brief), values)
  const people = step.kind === 'approve' ? step.people : undefined
  const harm = step.kind === 'approve' ? predictHarm(lines, step, here) : undefined
  const question = {
    step: here.path,
    summary: lines.summary(step, here),
    message: asks,
    text: withEvidence(long, renderText(withoutBold(step.message), values)),
    ...defined({
      brief,
      by: step.by,
      people,
      harm,
      consequences,
      codes: consequences && codesOf(consequences),
    }),
    ...(allows?.kind === 'value' && { allows: allows.value }),
  }
  lines.notes.approvals.push(
    step.kind === 'approve' ? withHooksNamed(question, lines.start.program) : question,
  )
  lines.setUnknown(step, here, 'a question must be answered first')
  // Manual work may change anything that is read after it.
  if (step.kind === 'manual') {
    lines.noteChange(step, here)
    lines.changedBy(step, here)
  }
  lines.add(step, here, { certainty: 'sure', asks, ...lines.undoOf(step, here) })
}

/** Evaluates each consequence as far as possible. `…` stands for what is not known until the run. */
function predictConsequences(step: QuestionStep, values: Values): readonly Consequence[] | undefined {
  if (step.kind !== 'approve') return undefined
  return step.consequences?.flatMap((one) => {
    const known = orElse(() => consequencesOf({ ...step, consequences: [one] }, values))
    const fields =
      one.value.kind === 'map' && mapValues(one.value.entries, (field) => renderText(field, values))
    return (
      known ?? (fields ? orElse(() => consequencesIn(fields)) : undefined) ?? [{ kind: 'note', text: '…' }]
    )
  })
}

function allowedBy(step: AskStep, here: PlanContext): Prediction<string> {
  const parts = defined({ values: step.values, default: step.default })
  return derived(predictAll(parts, here), () => answerRule(answerSpecOf(step, knownValues(here))))
}

export function planWait(lines: PlanLines, step: WaitStep, here: PlanContext): void {
  const { time, waitMs } = step
  lines.setUnknown(step, here, `“${lines.summary(step, here)}” comes first`)
  if (time === undefined)
    return lines.add(step, here, waitMs ? certaintyOf(predictTemplate(waitMs, here)) : { certainty: 'sure' })
  const said = derived(predictAll({ ...time }, here), () => whenItGoesOn(lines, time, here))
  if (said.kind === 'wrong') return lines.addFailing(step, here, said)
  lines.add(step, here, { ...certaintyOf(said), ...(said.kind === 'value' && { said: said.value }) })
}

function whenItGoesOn({ start }: PlanLines, time: TimeTemplates, here: PlanContext): string {
  const nowMs = Date.parse(String(recordOf(start.given.run)['startedAt']))
  const found = findOpening({ ...waitedTimeOf(time, knownValues(here)), nowMs })
  const { fromMs, toMs } = reachable(found, nowMs)
  const closes = toMs === undefined ? '' : `; the window closes at ${isoTime(toMs)}`
  return `a run reaching this step now would continue ${fromMs <= nowMs ? 'immediately' : `at ${isoTime(fromMs)}`}${closes}`
}

/** Derives a value from predicted values. If `derive` throws, the run would fail at the same point. */
function derived(from: Prediction<unknown>, derive: () => string): Prediction<string> {
  if (from.kind !== 'value') return from
  try {
    return { ...from, value: derive() }
  } catch (error) {
    return { kind: 'wrong', message: messageOf(error) }
  }
}
