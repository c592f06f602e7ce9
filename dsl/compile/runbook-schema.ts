import { z } from 'zod'
import { listings } from '../program/listing.ts'
import { durationRule, parseDuration } from '../util/duration.ts'
import { onFailures } from '../program/program.ts'

import { durationTemplate, waitingKeys } from './waiting-schema.ts'

/** The schema of a runbook file. Steps are validated individually, which gives clearer errors. */

const identifier = /^(?!(?:true|false|null|in)$)[a-z][A-Za-z0-9_]*$/
const anything = z.unknown()
const text = z.string().min(1)
const stepList = z.array(anything).min(1)

const duration = z
  .string({ error: durationRule })
  .refine((given) => parseDuration(given) !== undefined, { error: durationRule })
  .meta({ examples: ['10s', '1m30s'] })

const durationOrTemplate = z
  .string({ error: durationRule })
  .refine((given) => given.includes('${{') || parseDuration(given) !== undefined, { error: durationRule })
  .meta({ examples: ['10s', '1m30s'] })

const identifierText = z.string().regex(identifier, {
  error: 'It must start with a lowercase letter and contain only letters, digits and "_".',
})

const stepId = identifierText.refine((id) => !['undo', 'rescue', 'always'].includes(id), {
  error: 'This name is reserved because it appears in the paths of "undo", "rescue" and "always" steps.',
})

const givenInputs = z
  .record(z.string(), anything)
  .describe('Default inputs for nested steps. A step inherits the required inputs that it does not set.')
  .optional()

export const runbookSchema = z.strictObject({
  runbook: z.literal(1).describe('The version of the language.'),
  name: z
    .string()
    .regex(/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/, {
      error: 'The name can contain only lowercase letters, digits and single dashes, as in restart-member.',
    })
    .describe('The name of the runbook and of its workflow type.'),
  title: text.describe('What the runbook does, in one line.'),
  situation: text
    .max(100)
    .describe(
      'The situation that calls for this runbook, such as "A member is dead". Used to group runbooks in lists.',
    )
    .optional(),
  listed: z
    .enum(listings)
    .describe(
      'Where lists show the runbook: `first`, among the `other` runbooks, or among those that a `diagnosis` recommends. A custom runbook is listed first by default.',
    )
    .optional(),
  description: z
    .string()
    .describe('When to use the runbook, what it requires and what it leaves behind.')
    .default(''),
  inputs: z.record(identifierText, anything).describe('The inputs of a run.').default({}),
  cluster: z
    .string()
    .describe('The cluster that the run acts on and locks. Default: the only input of type cluster.')
    .optional(),
  lock: z
    .union([
      z.string().min(1),
      z.strictObject({
        hosts: z
          .union([z.string(), z.array(z.string())])
          .describe(
            'The hosts that the run is allowed to change: a list, or an expression that returns one.',
          ),
      }),
    ])
    .describe(
      'The lock for a run that has no cluster: a name, or { hosts: LIST }. By default, the run locks the hosts that it changes. If it changes no hosts, it locks the runbook name.',
    )
    .optional(),

  quorum: z
    .enum(['kept', 'lost'])
    .describe(
      '`kept`: no step is allowed to put quorum at risk. `lost`: the run refuses to start while the cluster has quorum.',
    )
    .default('kept'),
  with: givenInputs,
  checks: stepList
    .describe('Read-only steps that run first. If one fails or reports `problems`, the run stops.')
    .optional(),
  steps: z
    .array(anything)
    .min(1, { error: 'A runbook needs at least one step.' })
    .describe('The steps, in the order in which they run.'),
  outputs: z.record(identifierText, anything).describe('The outputs of a run.').default({}),
})

const { description, inputs, checks, steps, outputs } = runbookSchema.shape

/** Steps shared by several runbooks. The dot in a part's name distinguishes it from a runbook. */
export const partSchema = z.strictObject({
  part: z
    .literal(1)
    .describe('The version of the language. Marks the file as a part: steps shared between runbooks.'),
  name: z.string().regex(/^[a-z][a-z0-9]*(\.[a-z0-9]+(-[a-z0-9]+)*)+$/, {
    error: 'A part name must consist of lowercase letters, digits, dashes and a dot, as in web.take-out.',
  }),
  internal: z
    .literal(true)
    .describe('Marks a part of the built-in library that any release can change or remove.')
    .optional(),
  description,
  inputs,
  with: givenInputs,
  checks,
  steps: steps.optional(),
  outputs: z
    .union([outputs, z.string()])
    .describe('The outputs, or a single expression that returns all of them.')
    .default({}),
})

const retrySchema = z.strictObject({
  attempts: z.int().min(1).max(100).describe('The number of attempts, including the first.'),
  interval: duration.describe('The delay before the second attempt.').default('1s'),
  backoff: z
    .number()
    .min(1)
    .max(10)
    .describe('The factor by which the interval grows after each attempt.')
    .default(2),
})

const condition = z.union([z.string(), z.boolean()])

const anyStep = {
  id: stepId.describe('The step ID. Expressions can read the outputs of the step as steps.ID.').optional(),
  name: text.describe('The display name of the step.').optional(),
  if: condition.describe('Run the step only if this is true.').optional(),
  onFailure: z
    .enum(onFailures)
    .describe(
      '`pause` waits for a decision, `rollback` rolls the run back, `rollbackUntilApproved` does so until an approval with `consequences` and `covers` is given, and then pauses, `continue` ignores the failure, `fail` fails the run.',
    )
    .default('pause'),
  skippable: z
    .boolean()
    .describe('Whether an operator can skip the step after it has failed.')
    .default(false),
  undo: z
    .union([stepList, z.string()], {
      error: '"undo" must be a list of steps or the name of an action.',
    })
    .describe(
      'A list of steps, or a single action, that undoes this step. Undo steps inherit their required inputs from this step.',
    )
    .optional(),
  rescue: stepList
    .describe(
      'Steps to run if this step fails permanently. The run does not pause. These steps can read `failure`.',
    )
    .optional(),
  always: stepList
    .describe('Steps that run after this one, whether it succeeded or failed. They can read `outcome`.')
    .optional(),
  noReturn: text
    .describe(
      'The reason why this step is a point of no return. Once it completes, neither this step nor any earlier step can be undone.',
    )
    .optional(),
}

const callStep = {
  ...anyStep,
  with: z.record(z.string(), anything).describe("The action's inputs.").default({}),
  timeout: durationOrTemplate.describe('The timeout of one attempt, or of the whole gate.').optional(),
  retry: retrySchema.optional(),
}

export const maxParallelSteps = 50

const atOnce = z.union([z.int().min(1).max(maxParallelSteps), z.string()], {
  error: `This must be a number from 1 to ${maxParallelSteps}, or an expression that returns one.`,
})

/** The schema of each kind of step, in the order in which messages list the kinds. */
export const stepSchemas = {
  uses: z.strictObject({
    uses: z.string().describe('The action to run.'),
    else: text
      .describe('In `checks`: the message to show before the problems that the action reports.')
      .optional(),
    allowProblems: z
      .boolean()
      .describe('In `checks`: continue even if the action reports problems.')
      .optional(),
    ...callStep,
  }),
  gate: z.strictObject({
    gate: z.string().describe('The read action to repeat until a condition is true.'),
    until: condition.describe('The condition. The output of the action is `gate`.'),
    stable: durationTemplate.describe('How long the condition must remain true.').default('0s'),
    every: duration.describe('The interval between calls.').default('1s'),
    else: text.describe('The error message if the gate times out.').optional(),
    ...callStep,
  }),
  assert: z.strictObject({
    assert: z
      .array(
        z.strictObject({
          that: condition.describe('The condition.'),
          else: text.describe('The error message if the condition is false.'),
        }),
      )
      .min(1)
      .describe('Conditions that must be true, or the step fails.'),
    ...anyStep,
  }),
  approve: z.strictObject({ approve: waitingKeys.approve, ...anyStep }),
  ask: z.strictObject({ ask: waitingKeys.ask, ...anyStep }),
  call: z.strictObject({
    call: z.string().describe('The name of the runbook to run as part of this one.'),
    with: z.record(z.string(), anything).describe('Its inputs.').default({}),
    ...anyStep,
  }),
  end: z.strictObject({
    end: text.describe('Finishes the runbook successfully with this message.'),
    id: anyStep.id,
    if: anyStep.if,
  }),
  forEach: z.strictObject({
    forEach: z
      .union([z.string(), z.array(z.unknown())])
      .describe('A list, or an expression that returns one. The steps run once for each item, in order.'),
    as: identifierText.describe('The variable name for the current item.').default('item'),
    maxParallel: atOnce
      .describe(
        'The maximum number of items to process concurrently. If greater than 1, disruptive and destructive steps are not allowed.',
      )
      .default(1),
    batch: atOnce
      .describe(
        'The number of items to process concurrently. The next batch starts when the whole batch has finished.',
      )
      .optional(),
    with: givenInputs,
    steps: stepList,
    ...anyStep,
  }),
  manual: z.strictObject({ manual: waitingKeys.manual, ...anyStep }),
  notify: z.strictObject({
    notify: z
      .strictObject({
        message: text.describe('The text of the notification.'),
        to: z
          .union([z.array(z.string()).min(1), z.string()])
          .describe("Names of channels in the worker's configuration. Default: all channels.")
          .optional(),
      })
      .describe('Sends a notification. If it cannot be delivered, the run continues.'),
    ...anyStep,
  }),
  parallel: z.strictObject({
    parallel: z
      .array(anything)
      .min(2, { error: '"parallel" needs at least two steps.' })
      .max(maxParallelSteps)
      .describe(
        'Steps that run concurrently. Use a group for a branch with several steps. Disruptive and destructive steps are not allowed.',
      ),
    with: givenInputs,
    ...anyStep,
  }),
  phase: z.strictObject({
    phase: text.describe('A heading for the steps that follow, up to the next phase.'),
    with: givenInputs,
    onFailure: anyStep.onFailure,
  }),
  repeat: z.strictObject({
    repeat: z
      .int()
      .min(2)
      .max(100)
      .describe('Repeats `steps` until a condition is true, up to this many times.'),
    until: condition.describe(
      'The condition, checked after each round. It can read the outputs of the steps.',
    ),
    every: duration.describe('The delay between rounds.').optional(),
    else: text.describe('The error message if the condition is still false after the last round.').optional(),
    as: identifierText
      .describe('The variable name for the round number, which starts at 1.')
      .default('round'),
    with: givenInputs,
    steps: stepList,
    ...anyStep,
  }),
  set: z.strictObject({
    set: z.record(identifierText, anything).describe('Variables. Expressions read them as vars.NAME.'),
    ...anyStep,
  }),
  steps: z.strictObject({ steps: stepList.describe('A group of steps.'), with: givenInputs, ...anyStep }),
  switch: z.strictObject({
    switch: z.string().describe('An expression whose value selects one of `cases`.'),
    cases: z.record(z.string(), stepList).describe('The steps for each value.'),
    else: stepList.describe('The steps for all other values.').optional(),
    with: givenInputs,
    ...anyStep,
  }),
  wait: z.strictObject({ wait: waitingKeys.wait, ...anyStep }),
} as const

export type StepKind = keyof typeof stepSchemas
export const stepKinds = Object.keys(stepSchemas).filter((key): key is StepKind => key in stepSchemas)

export type RunbookSource = z.output<typeof runbookSchema>
export type StepSource = { readonly [Kind in StepKind]: z.output<(typeof stepSchemas)[Kind]> }
