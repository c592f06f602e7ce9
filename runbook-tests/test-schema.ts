import { z } from 'zod'
import { answerNames, participles } from '../dsl/policy/decision-names.ts'
import { stepStatuses } from '../dsl/program/shown-steps.ts'
import { errorOf } from '../dsl/util/attempt.ts'
import { parseDuration, durationRule } from '../dsl/util/duration.ts'
import { parseMoment } from '../dsl/util/moment.ts'
import type { DecisionKind } from '../workflows/contract/ports.ts'
import { testInventorySchema } from './test-inventory.ts'

/** The structure of a test file. `checkTests` validates it against the runbook and the actions. */

const anything = z.unknown()
/** Accepts any value and leaves validation to `checkTests`. Editors use the named definition in `testJsonSchema`. */
const defined = (definition: string) => anything.meta({ $ref: `#/definitions/${definition}` })

/** Consenting decisions come first. Instead of deciding, a test can cancel the run or let its question expire. */
export const decisionKinds = [...new Set([...Object.keys(participles), ...answerNames]), 'cancel', 'expire']

export const isDecision = (kind: string): kind is DecisionKind => answerNames.some((name) => name === kind)

const text = z.string().min(1)
const calls = z.array(defined('call'))
const inputs = z.record(z.string(), anything)
const given = z.record(z.string(), anything)

const moment = z.string().superRefine((written, context) => {
  const message = errorOf(() => parseMoment(written))
  if (message !== undefined) context.addIssue({ code: 'custom', message })
})
const startsAt = moment
  .describe('The start time of the run, with Z or a UTC offset. Default: 2026-01-01T00:00Z, a Thursday.')
  .optional()

/** The keys that a decision can have in addition to its step. */
export const decisionDetails = z.object({
  by: z.string().describe('The user who makes the decision.').default('tester'),
  comment: z.string().describe('The comment on the decision.').default(''),
  value: z
    .union([z.string(), z.number(), z.boolean(), z.array(z.string())])
    .describe('The value of an `answer`. If omitted, the default of the question is used.')
    .optional(),
  after: z
    .string({ error: durationRule })
    .refine((written) => (parseDuration(written) ?? Infinity) <= 366 * 86_400_000, {
      error: '"after" must be a duration of at most 366d, such as 45m.',
    })
    .describe('How long the run waits before the decision is made, such as `45m`.')
    .optional(),
})

export const isDetail = (key: string): boolean => Object.hasOwn(decisionDetails.shape, key)

export const failureWords = ['fails', 'refused', 'unknown'] as const

const inputsText = 'The inputs of the run. File-level inputs apply to all tests; a test can override them.'
const givenText =
  'Mock responses, keyed by action name, called runbook or step ID. A response for a step takes precedence. A map is the response to every call. A list gives one response per call, and the last one repeats. To simulate a failure, use `fails`, `refused` or `unknown` with a message. A refusal can also have a `code`.'

export const waitSchema = z.strictObject({
  at: text.describe('The step at which the run waits.'),
  code: text.describe('The refusal code at that step.').optional(),
  failure: text.describe('A substring of the failure message, or a /pattern/.').optional(),
  message: text.describe('A substring of the approval message, or a /pattern/.').optional(),
  offers: z.array(text).describe('All decisions offered, in any order.').optional(),
  withheld: z
    .record(z.string(), text)
    .describe('Decisions that are not offered, each with a substring of the reason or a /pattern/.')
    .optional(),
})

export const expectSchema = z.strictObject({
  end: z
    .enum(['done', 'failed', 'rolledBack', 'aborted', 'cancelled', 'waiting'])
    .describe(
      'The outcome of the run. Use `waiting` if the run needs a decision that the test does not provide.',
    )
    .default('done'),
  code: text
    .describe('The refusal code, if a refusal ended the run or left it waiting for a decision.')
    .optional(),
  message: text
    .describe('A substring of the final message or the pending question, or a /pattern/.')
    .optional(),
  calls: calls
    .describe('All calls, in order. Each is an action or step, optionally with some of its arguments.')
    .optional(),
  changes: calls.describe('All calls that can make changes, in order.').optional(),
  includes: calls.describe('Required calls, in order. Other calls can occur in between.').optional(),
  never: calls.describe('Calls that must not be made.').optional(),
  waits: z
    .array(anything.meta({ anyOf: [{ type: 'string' }, { $ref: '#/definitions/wait' }] }))
    .describe('All steps at which the run waited for a decision, in order.')
    .optional(),
  notices: z
    .array(text)
    .describe(
      'All notifications in order, including reminders from `remind`. Each is a substring or a /pattern/.',
    )
    .optional(),
  endsAt: moment.describe('The time at which the run finishes. Only waits advance the clock.').optional(),
  steps: z
    .record(z.string(), z.enum(stepStatuses))
    .describe('The final status of each listed step.')
    .optional(),
  outputs: z.record(z.string(), anything).describe('Expected outputs. Other outputs are ignored.').optional(),
})

export const caseSchema = z.strictObject({
  name: text.describe('The name of the test.'),
  inputs: inputs.describe(inputsText).default({}),
  inventory: testInventorySchema,
  given: given.describe(givenText).default({}),
  startsAt,
  decide: z
    .array(defined('decision'))
    .describe(
      'One decision for each time the run waits: `retry`, or `retry: STEP` with optional `by`, `comment`, `value` and `after`.',
    )
    .default([]),
  expect: expectSchema.describe('The expected result.'),
})

export const testFileSchema = z.strictObject({
  runbook: text
    .describe('The runbook file, relative to this file. The default for NAME.test.yaml is NAME.yaml.')
    .optional(),
  inputs: inputs.describe(inputsText).default({}),
  inventory: testInventorySchema,
  given: given.describe(givenText).default({}),
  startsAt,
  tests: z
    .array(defined('test'))
    .min(1, { error: 'A test file needs at least one test.' })
    .describe('The tests.'),
})

export type TestCase = z.output<typeof caseSchema>
export type ExpectedWait = z.output<typeof waitSchema>
