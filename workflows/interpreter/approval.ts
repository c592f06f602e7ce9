import { durationText } from '../../dsl/util/duration.ts'
import { asText, evaluate, render } from '../../dsl/expression/expression.ts'
import type { Expression, Json, Template } from '../../dsl/program/program.ts'
import type { ApproveStep, ManualStep } from '../../dsl/program/waiting-steps.ts'
import { escaped } from './escaped.ts'
import { StepFailure } from './failure.ts'
import type { Approval, Decision, DecisionKind, Failure } from '../contract/ports.ts'
import { afterColon, shortened } from '../../dsl/util/text.ts'
import { isJsonMap, type Values } from '../../dsl/util/json.ts'

/** The question of a step. Throws if a part of it cannot be evaluated, because people must know what they approve. */
export function approvalOf(step: ApproveStep | ManualStep, values: Values, nowMs: number): Approval {
  const { message, by, expiresMs } = step
  const after = expiresMs === undefined ? undefined : milliseconds(render(expiresMs, values))
  return {
    message: shortened(asText(render(message, values)), longest),
    markdown: shortened(markdownOf(message, values), longest),
    ...(by !== undefined && { by }),
    ...(after !== undefined && { expiresAfterMs: after, expiresMs: nowMs + after }),
    ...(step.kind === 'manual' ? manualTerms(step, values) : approveTerms(step)),
  }
}

const approveTerms = ({ people, notRequester }: ApproveStep): Partial<Approval> => ({
  ...(people !== undefined && { people }),
  ...(notRequester !== undefined && { notRequester }),
})

const manualTerms = ({ confirm }: ManualStep, values: Values): Partial<Approval> => ({
  manual: true,
  ...(confirm !== undefined && { typed: shortened(asText(render(confirm, values)).trim(), longest) }),
})

function milliseconds(value: Json): number {
  if (typeof value === 'number' && value > 0) return value
  throw new StepFailure('failed', `"expires" needs a duration above 0, not ${JSON.stringify(value)}`)
}

/** The failure of a step while nobody has answered it. */
export function notAnswered({ manual }: Approval): Pick<Failure, 'kind' | 'message'> {
  if (manual) return { kind: 'unknown', message: 'nobody had confirmed it' }
  return { kind: 'refused', message: 'nobody had approved it' }
}

/** The failure of a step whose approval has expired. */
export function expired(approval: Approval): StepFailure {
  const { given = [], people = 1, expiresAfterMs = 0 } = approval
  const within = `within ${durationText(expiresAfterMs)}`
  const { kind } = notAnswered(approval)
  if (approval.manual) return new StepFailure(kind, `nobody confirmed it ${within}`)
  if (given.length === 0) return new StepFailure(kind, `nobody approved it ${within}`)
  const who = given.map(({ by }) => by).join(', ')
  return new StepFailure(kind, `only ${who} approved it ${within}, and it takes ${people} people`)
}

/** `rejected by ada: too late` */
export function rejected({ manual }: Approval, { by, reason }: Decision): StepFailure {
  if (manual) return new StepFailure('unknown', `could not be done, says ${by}${afterColon(reason)}`)
  return new StepFailure('refused', `rejected by ${by}${afterColon(reason)}`)
}

/** Joins the approvals of several people into one decision. */
export function together(given: readonly Decision[]): Decision {
  const [first] = given
  if (given.length === 1 && first) return first
  return {
    kind: 'approve',
    by: given.map(({ by }) => by).join(', '),
    reason: given.flatMap(({ by, reason }) => (reason === '' ? [] : [`${by}: ${reason}`])).join('; '),
  }
}

/** Why the decisions that do not answer this approval are not offered. */
export function withheldWhileAsked({ manual }: Approval): Readonly<Partial<Record<DecisionKind, string>>> {
  const nothing = `nothing has failed; ${manual ? 'confirm' : 'approve'} or reject it`
  const other = manual
    ? { approve: 'this is done by hand; confirm it instead' }
    : { confirm: 'nothing is done by hand here; approve it instead' }
  return { retry: nothing, skip: nothing, ...other }
}

/** `approved by ada: go ahead`, from the output of an answered step. */
export function answeredBy({ kind }: ApproveStep | ManualStep, output: Json): string {
  const { by, comment } = { by: '', comment: '', ...(isJsonMap(output) ? output : {}) }
  return `${kind === 'manual' ? 'confirmed' : 'approved'} by ${asText(by)}${afterColon(asText(comment))}`
}

/** The runbook's own text is Markdown. Values that are filled in are escaped. */
function markdownOf(message: Template, values: Values): string {
  if (message.kind === 'expression') return escapedLines(message.expression, values)
  if (message.kind !== 'text') return asText(render(message, values))
  return message.parts.map((part) => (typeof part === 'string' ? part : escapedLines(part, values))).join('')
}

/** Two spaces at the end of a line are a line break in Markdown. */
const escapedLines = (expression: Expression, values: Values): string =>
  asText(evaluate(expression, values))
    .split('\n')
    .map((line) => escaped(line, longest))
    .join('  \n')

const longest = 4000
