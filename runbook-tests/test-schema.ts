import { z } from 'zod'
import { parseDuration, durationRule } from '../dsl/util/duration.ts'
import { parseMoment } from '../dsl/util/moment.ts'
import { messageOf } from '../dsl/util/text.ts'
import type { DecisionKind, StepStatus } from '../workflows/contract/ports.ts'
import type { RunEnd } from '../workflows/interpreter/run-end.ts'
import { testInventorySchema } from './test-inventory.ts'

/** The structure of a test file. `checkTests` checks it against the runbook and the actions. */

const anything = z.unknown()
/** A part that `checkTests` checks. Editors check it with a definition of `testJsonSchema`. */
const defined = (definition: string) => anything.meta({ $ref: `#/definitions/${definition}` })

/** The decisions of a run. The type requires a line for each new kind. */
const decisions: Readonly<Record<DecisionKind, true>> = {
  approve: true,
  confirm: true,
  answer: true,
  reject: true,
  retry: true,
  skip: true,
  rollback: true,
  abort: true,
}
/** Besides decisions, a test can cancel the run while it waits, or let its question expire. */
export const decisionKinds: readonly string[] = [...Object.keys(decisions), 'cancel', 'expire']

export const isDecision = (kind: string): kind is DecisionKind => Object.hasOwn(decisions, kind)

type End = RunEnd['kind'] | 'waiting'

const ends = {
  done: 'done',
  failed: 'failed',
  rolledBack: 'rolledBack',
  aborted: 'aborted',
  cancelled: 'cancelled',
  waiting: 'waiting',
} as const satisfies { readonly [Kind in End]: Kind }

const statuses = {
  pending: 'pending',
  running: 'running',
  done: 'done',
  rescued: 'rescued',
  skipped: 'skipped',
  notNeeded: 'notNeeded',
  failed: 'failed',
  waiting: 'waiting',
  asking: 'asking',
  undone: 'undone',
} as const satisfies { readonly [Status in StepStatus]: Status }

const text = z.string().min(1)
const calls = z.array(defined('call'))
const inputs = z.record(z.string(), anything)
const given = z.record(z.string(), anything)

const moment = z.string().superRefine((written, context) => {
  try {
    parseMoment(written)
  } catch (error) {
    context.addIssue({ code: 'custom', message: messageOf(error) })
  }
})
const startsAt = moment
  .describe('The time at which the run starts, with Z or an offset. Default: 2026-01-01T00:00Z, a Thursday.')
  .optional()

/** The keys that a decision may have beside its step. */
export const decisionDetails = z.object({
  by: z.string().describe('The person who decides.').default('tester'),
  comment: z.string().describe('The comment of the person.').default(''),
  value: z
    .union([z.string(), z.number(), z.boolean(), z.array(z.string())])
    .describe('The value of an `answer`. Without it, the default of the question.')
    .optional(),
  after: z
    .string({ error: durationRule })
    .refine((written) => (parseDuration(written) ?? Infinity) <= 366 * 86_400_000, {
      error: '"after" must be a duration such as 45m, of at most 366d.',
    })
    .describe('How long the run has waited by then: `45m`.')
    .optional(),
})

export const isDetail = (key: string): boolean => Object.hasOwn(decisionDetails.shape, key)

export const failureWords = ['fails', 'refused', 'unknown'] as const

const inputsText = 'The inputs of the run. Inputs of the file apply to all tests; a test can replace them.'
const givenText =
  'The answers of actions, by the name of an action or the id of a step. The answer of a step takes precedence. A map is the answer to every call. A list has one answer for each call, and its last one repeats. `fails`, `refused` or `unknown` with a message is a failure. A refusal may have a `code`.'

export const waitSchema = z.strictObject({
  at: text.describe('The step at which the run waits.'),
  code: text.describe('The code of the refusal at that step.').optional(),
  failure: text.describe('A part of the failure, or /a pattern/.').optional(),
  message: text.describe('A part of the message of an approval, or /a pattern/.').optional(),
  offers: z.array(text).describe('All possible decisions, in any order.').optional(),
  withheld: z
    .record(z.string(), text)
    .describe('Decisions that are not possible, each with a part of the reason, or /a pattern/.')
    .optional(),
})

export const expectSchema = z.strictObject({
  end: z
    .enum(ends)
    .describe('How the run ends: `waiting` if it needs a decision that the test does not have.')
    .default('done'),
  code: text.describe('The code of the refusal that the run ends with, or waits at.').optional(),
  message: text
    .describe('A part of the message at the end, or of the question that the run waits for, or /a pattern/.')
    .optional(),
  calls: calls
    .describe('All calls in this order: an action or a step, alone or with some of the arguments.')
    .optional(),
  changes: calls.describe('All calls that may change something, in this order.').optional(),
  includes: calls.describe('Calls in this order. Other calls may be between them.').optional(),
  never: calls.describe('Calls that must not be made.').optional(),
  waits: z
    .array(anything.meta({ anyOf: [{ type: 'string' }, { $ref: '#/definitions/wait' }] }))
    .describe('All steps at which the run waited for a decision, in this order.')
    .optional(),
  notices: z
    .array(text)
    .describe(
      'All notices in this order, with the reminders of `remind`: a part of each text, or /a pattern/.',
    )
    .optional(),
  endsAt: moment.describe('The time at which the run ends. Only waits take time.').optional(),
  steps: z.record(z.string(), z.enum(statuses)).describe('The status of steps at the end.').optional(),
  outputs: z.record(z.string(), anything).describe('Outputs of the run. It may have others.').optional(),
})

export const caseSchema = z.strictObject({
  name: text.describe('The name of the test, as a sentence.'),
  inputs: inputs.describe(inputsText).default({}),
  inventory: testInventorySchema,
  given: given.describe(givenText).default({}),
  startsAt,
  decide: z
    .array(defined('decision'))
    .describe(
      'One decision for each time the run waits: `retry`, or `retry: STEP` with `by`, `comment`, `value` and `after`.',
    )
    .default([]),
  expect: expectSchema.describe('The expected result.'),
})

export const testFileSchema = z.strictObject({
  runbook: text
    .describe('The file of the runbook, relative to this file. The default for NAME.test.yaml is NAME.yaml.')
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
