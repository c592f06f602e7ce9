import { durationText } from '../../dsl/util/duration.ts'
import { asText, evaluate, render } from '../../dsl/expression/expression.ts'
import type {
  AskStep,
  Expression,
  ManualStep,
  Program,
  QuestionStep,
  Template,
} from '../../dsl/program/program.ts'
import { consentTo, participles } from '../../dsl/policy/decision-names.ts'
import { answerText, checkChoices, longestAnswer } from '../../dsl/program/answer.ts'
import type { InputSpec } from '../../dsl/program/input-spec.ts'
import { hooksText } from '../../dsl/program/hooks.ts'
import { checkValue } from '../../dsl/program/inputs.ts'
import { escaped } from './escaped.ts'
import type { RefusalCode } from '../../dsl/program/refusal-code.ts'
import { refused, StepFailure } from './failure.ts'
import type { Approval, Decision, DecisionKind, Failure } from '../contract/ports.ts'
import { afterColon, shortened } from '../../dsl/util/text.ts'
import { longestQuestion } from '../../dsl/program/consequence.ts'
import { longForm, shortForm } from '../../views/run/consequences.ts'
import { consequencesOf } from './consequences.ts'
import { defined, isJsonMap, type Json, type Values } from '../../dsl/util/json.ts'

/**
 * Builds a step's question. Throws if any part cannot be evaluated, because approvers must know what they are
 * approving.
 */
export function approvalOf(step: QuestionStep, values: Values, nowMs: number): Approval {
  const { by, expiresMs, remindMs } = step
  const after = expiresMs === undefined ? undefined : milliseconds(render(expiresMs, values))
  return {
    ...textsOf(step, values),
    ...(by !== undefined && { by }),
    ...(after !== undefined && { expiresAfterMs: after, expiresMs: nowMs + after }),
    ...(remindMs !== undefined && { remindMs: reminderPace(render(remindMs, values)) }),
    ...termsOfKind(step, values),
  }
}

function textsOf(step: QuestionStep, values: Values): Approval {
  const consequences = consequencesOf(step, values)
  const long = longForm(consequences ?? [])
  const brief = consequences
    ? escapedLines(shortForm(consequences).join('\n'))
    : step.brief && shortened(markdownOf(step.brief, values), longest)
  return {
    message: withEvidence(long.join('\n'), withinLimit(asText(render(step.message, values)))),
    markdown: withEvidence(
      escapedLines(long.join('\n')),
      shortened(markdownOf(step.message, values), longestQuestion),
    ),
    ...defined({ brief, consequences }),
  }
}

/** Ends a question with the hooks that an approval also sets off. */
export function withHooksNamed<
  Texts extends Pick<Approval, 'message' | 'brief'> & Partial<Record<'markdown' | 'text', string>>,
>(texts: Texts, program: Program): Texts {
  const sentence = hooksText(program)
  if (sentence === undefined) return texts
  const { message, markdown, text, brief } = texts
  // Names of runbooks need no escaping.
  const ended = (before: string | undefined, gap: string) => before && `${before.trimEnd()}${gap}${sentence}`
  return {
    ...texts,
    ...defined({
      message: ended(message, '\n'),
      text: ended(text, '\n'),
      markdown: ended(markdown, '\n\n'),
      brief: ended(brief, markdown ? '  \n' : '\n'),
    }),
  }
}

/** Joins the long form of a question's consequences and its `message`. Either can be empty. */
export const withEvidence = (long: string, evidence: string): string =>
  long === '' || evidence.trim() === '' ? long || evidence : `${long}\n\n${evidence}`

function withinLimit(message: string): string {
  const more = message.length - longestQuestion
  if (more <= 0) return message
  return `${message.slice(0, longestQuestion)}… (${more} more characters exceed the limit for a question)`
}

function termsOfKind(step: QuestionStep, values: Values): Partial<Approval> {
  if (step.kind === 'manual') return manualTerms(step, values)
  if (step.kind === 'ask') return { answer: answerSpecOf(step, values) }
  const { people, notRequester } = step
  return { ...(people !== undefined && { people }), ...(notRequester !== undefined && { notRequester }) }
}

/** Returns the answers that a step accepts. Throws `StepFailure` if its values or default are invalid. */
export function answerSpecOf(step: AskStep, values: Values): InputSpec {
  const choices = step.values && checkChoices(render(step.values, values))
  if (choices?.ok === false) throw new StepFailure('failed', `"values" ${choices.message}`)
  const spec = { ...step.answer, ...(choices && { values: choices.value }) }
  const given = step.default === undefined ? null : render(step.default, values)
  if (given === null) return spec
  const checked = checkValue(spec, given)
  if (!checked.ok) throw new StepFailure('failed', `the default ${checked.message}`)
  if (answerText(spec, checked.value).length <= longestAnswer) return { ...spec, default: checked.value }
  throw new StepFailure('failed', `the default must be at most ${longestAnswer} characters`)
}

const manualTerms = ({ confirm }: ManualStep, values: Values): Partial<Approval> => ({
  manual: true,
  ...(confirm !== undefined && { typed: shortened(asText(render(confirm, values)).trim(), longest) }),
})

function milliseconds(value: Json): number {
  if (typeof value === 'number' && value > 0) return value
  throw new StepFailure('failed', `"expires" must be a positive duration, not ${JSON.stringify(value)}`)
}

function reminderPace(value: Json): number {
  if (typeof value === 'number' && value >= 1000) return value
  throw new StepFailure('failed', `"remind" must be a duration of at least 1s, not ${JSON.stringify(value)}`)
}

/** Returns the failure that is reported for a step whose question is still unanswered. */
export function notAnswered(approval: Approval): Pick<Failure, 'kind' | 'message'> {
  if (approval.window) return { kind: 'refused', message: 'it was outside the times that the policy allows' }
  const message = `it had not been ${participles[consentTo(approval)]}`
  return { kind: approval.manual ? 'unknown' : 'refused', message }
}

/** Returns the failure for a step whose approval request has expired. */
export function expired(approval: Approval): StepFailure {
  const { given = [], people = 1, expiresAfterMs = 0 } = approval
  const within = `within ${durationText(expiresAfterMs)}`
  const who = given.map(({ by }) => by).join(', ')
  const message =
    given.length === 0
      ? `it was not ${participles[consentTo(approval)]} ${within}`
      : `only ${who} approved it ${within}, but ${people} approvals are required`
  return new StepFailure(notAnswered(approval).kind, message, { code: 'expired' satisfies RefusalCode })
}

/** Returns the failure for a rejection, such as `rejected by ada: too late`. */
export function rejected({ manual, window }: Approval, { by, reason }: Decision): StepFailure {
  if (window)
    return new StepFailure(
      'refused',
      `${by} ${window.isPause ? 'chose not to wait for the next opening' : 'rejected the emergency'}${afterColon(reason)}`,
      {
        guard: 'window',
      },
    )
  if (manual)
    return new StepFailure('unknown', `${by} reported that it could not be done${afterColon(reason)}`)
  return refused('rejected', `rejected by ${by}${afterColon(reason)}`)
}

/** Combines several approvals into one decision. */
export function together(given: readonly Decision[]): Decision {
  const [first] = given
  if (given.length === 1 && first) return first
  return {
    kind: 'approve',
    by: given.map(({ by }) => by).join(', '),
    reason: given.flatMap(({ by, reason }) => (reason === '' ? [] : [`${by}: ${reason}`])).join('; '),
  }
}

/** Returns the decisions that do not apply to this question, each with the reason. */
export function withheldWhileAsked(approval: Approval): Readonly<Partial<Record<DecisionKind, string>>> {
  const consent = consentTo(approval)
  const nothing = `nothing has failed; ${consent} or reject it`
  const others = approval.request
    ? { approve: `this is a request to ${approval.edit ? 'go on' : 'start'}; confirm it instead` }
    : approval.edit
      ? { confirm: 'this edit needs an approval; approve it instead' }
      : otherConsents[consent]
  return { retry: nothing, skip: nothing, ...others }
}

const needsValue = 'this step needs a value; answer it instead'

const otherConsents = {
  approve: { confirm: 'this is not a manual step; approve it instead' },
  confirm: { approve: 'this is a manual step; confirm it instead' },
  answer: { approve: needsValue, confirm: needsValue },
} as const

/** Formats the output of an answered step, such as `approved by ada: go ahead`. */
export function answeredBy(step: QuestionStep, output: Json): string {
  const { by, comment, answer } = { by: '', comment: '', answer: '', ...(isJsonMap(output) ? output : {}) }
  const verb = step.kind === 'manual' ? 'confirmed' : 'approved'
  return `${step.kind === 'ask' ? `answered “${answerText(step.answer, answer)}”` : verb} by ${asText(by)}${afterColon(asText(comment))}`
}

/** Renders a message as Markdown. The runbook's own text is kept as is, and interpolated values are escaped. */
function markdownOf(message: Template, values: Values): string {
  if (message.kind === 'expression') return escapedValue(message.expression, values)
  if (message.kind === 'file') return escapedLines(asText(render(message, values)))
  if (message.kind !== 'text') return asText(render(message, values))
  return message.parts.map((part) => (typeof part === 'string' ? part : escapedValue(part, values))).join('')
}

const escapedValue = (expression: Expression, values: Values): string =>
  escapedLines(asText(evaluate(expression, values)))

/** Escapes text and keeps its line breaks, which Markdown writes as two spaces at the end of a line. */
const escapedLines = (written: string): string =>
  written
    .split('\n')
    .map((line) =>
      line
        .split(/( +)/)
        .map((part) => (part.startsWith(' ') ? part : escaped(part, longestQuestion)))
        .join(''),
    )
    .join('  \n')

const longest = 4000
