import { z } from 'zod'
import { durationRule, parseDuration } from '../util/duration.ts'
import { onFailures } from '../program/program.ts'
import { lockKeys } from './lock-schema.ts'
import { durationTemplate, waitingKeys } from './waiting-schema.ts'

/** The structure of a runbook's source. The steps are checked one by one, which gives clearer errors. */

const identifier = /^(?!(?:true|false|null|in)$)[a-z][A-Za-z0-9_]*$/
const anything = z.unknown()

const duration = z
  .string({ error: durationRule })
  .refine((text) => parseDuration(text) !== undefined, { error: durationRule })
  .meta({ examples: ['10s', '1m30s'] })

const durationOrTemplate = z
  .string({ error: durationRule })
  .refine((text) => text.includes('${{') || parseDuration(text) !== undefined, { error: durationRule })
  .meta({ examples: ['10s', '1m30s'] })

const identifierText = z
  .string()
  .regex(identifier, { error: 'It must start with a small letter and contain only letters, digits and "_".' })

const stepId = identifierText.refine((id) => !['undo', 'rescue', 'always'].includes(id), {
  error: 'This name is reserved: paths of steps contain it for the steps in "undo", "rescue" and "always".',
})

const givenInputs = z
  .record(z.string(), anything)
  .describe('Inputs for the steps inside that need them and leave them out.')
  .optional()

export const runbookSchema = z.strictObject({
  runbook: z.literal(1).describe('The version of the language.'),
  name: z
    .string()
    .regex(/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/, {
      error: 'A name has only small letters, digits and single dashes: etcd-migrate-node.',
    })
    .describe('The name of the runbook and of its workflow type.'),
  title: z.string().min(1).describe('What the runbook does, in one line.'),
  situation: z
    .string()
    .min(1)
    .max(100)
    .describe(
      'When people need the runbook, such as "A member is dead". Lists of runbooks are grouped by it.',
    )
    .optional(),
  description: z
    .string()
    .describe('When to use the runbook, what it requires and what it leaves behind.')
    .default(''),
  inputs: z.record(identifierText, anything).describe('The inputs of a run.').default({}),
  ...lockKeys,
  quorum: z
    .enum(['kept', 'lost'])
    .describe(
      '`kept`: no step may endanger the quorum. `lost`: the run refuses to start while the cluster has a quorum.',
    )
    .default('kept'),
  with: givenInputs,
  checks: z
    .array(anything)
    .min(1)
    .describe('Steps that only read, before all others. If one fails or finds `problems`, the run ends.')
    .optional(),
  steps: z
    .array(anything)
    .min(1, { error: 'A runbook needs at least one step.' })
    .describe('The steps, in the order in which they run.'),
  outputs: z.record(identifierText, anything).describe('The outputs of a run.').default({}),
})

const { description, inputs, checks, steps, outputs } = runbookSchema.shape

/** Steps that several runbooks share. The dot in its name keeps it apart from runbooks. */
export const partSchema = z.strictObject({
  part: z.literal(1).describe('The version of the language, in a file of steps that runbooks share.'),
  name: z.string().regex(/^[a-z][a-z0-9]*(\.[a-z0-9]+(-[a-z0-9]+)*)+$/, {
    error: 'The name of a part has small letters, digits, dashes and a dot: web.take-out.',
  }),
  description,
  inputs,
  with: givenInputs,
  checks,
  steps: steps.optional(),
  outputs: z.union([outputs, z.string()]).describe('The outputs, or one expression for all.').default({}),
})

const retrySchema = z.strictObject({
  attempts: z.int().min(1).max(100).describe('The number of attempts, including the first.'),
  interval: duration.describe('The time before the second attempt.').default('1s'),
  backoff: z
    .number()
    .min(1)
    .max(10)
    .describe('The factor by which the interval grows after each attempt.')
    .default(2),
})

const condition = z.union([z.string(), z.boolean()])

const anyStep = {
  id: stepId.describe('Expressions read the outputs of the step as steps.ID.').optional(),
  name: z.string().min(1).describe('The name that people see.').optional(),
  if: condition.describe('Run the step only if this is true.').optional(),
  onFailure: z
    .enum(onFailures)
    .describe(
      '`pause` waits for a person, `rollback` undoes the run, `continue` ignores the failure, `fail` ends the run.',
    )
    .default('pause'),
  skippable: z.boolean().describe('Whether a person may skip the step after it has failed.').default(false),
  undo: z
    .union([z.array(anything).min(1), z.string()], {
      error: '"undo" is a list of steps, or the name of an action.',
    })
    .describe('Steps that undo this one, or one action. They get the inputs that they need from this step.')
    .optional(),
  rescue: z
    .array(anything)
    .min(1)
    .describe(
      'Steps that run when this one has failed for good, instead of a pause. They can read `failure`.',
    )
    .optional(),
  always: z
    .array(anything)
    .min(1)
    .describe('Steps that run after this one, whether it succeeded or failed. They can read `outcome`.')
    .optional(),
  noReturn: z
    .string()
    .min(1)
    .describe('Why nothing up to this step can be undone once it is done.')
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

const stepList = z.array(anything).min(1)

export const stepSchemas = {
  uses: z.strictObject({
    uses: z.string().describe('The action to run.'),
    else: z
      .string()
      .min(1)
      .describe('In `checks`: what to say before the problems that it finds.')
      .optional(),
    allowProblems: z.boolean().describe('In `checks`: go on although it finds problems.').optional(),
    ...callStep,
  }),
  gate: z.strictObject({
    gate: z.string().describe('The read action to repeat until a condition is true.'),
    until: condition.describe('The condition. The output of the action is `gate`.'),
    stable: durationTemplate
      .describe('How long the condition must be true without interruption.')
      .default('0s'),
    every: duration.describe('The interval between calls.').default('1s'),
    else: z.string().min(1).describe('The error message after a timeout.').optional(),
    ...callStep,
  }),
  assert: z.strictObject({
    assert: z
      .array(
        z.strictObject({
          that: condition.describe('The condition.'),
          else: z.string().min(1).describe('The error message if it is false.'),
        }),
      )
      .min(1)
      .describe('Conditions that must be true, or the step fails.'),
    ...anyStep,
  }),
  forEach: z.strictObject({
    forEach: z
      .union([z.string(), z.array(z.unknown())])
      .describe(
        'A list, or an expression that gives one. The steps run once for each item, one item after the other.',
      ),
    as: identifierText.describe('The name of the item in the steps.').default('item'),
    maxParallel: atOnce
      .describe(
        'How many items may be processed at the same time. With more than one, no step may disrupt or destroy.',
      )
      .default(1),
    batch: atOnce
      .describe('How many items are processed at the same time. The next ones begin when all have ended.')
      .optional(),
    with: givenInputs,
    steps: stepList,
    ...anyStep,
  }),
  repeat: z.strictObject({
    repeat: z.int().min(2).max(100).describe('Repeats `steps` until a condition is true, at most so often.'),
    until: condition.describe('The condition after each round. It can read the outputs of the steps.'),
    every: duration.describe('The time between two rounds.').optional(),
    else: z.string().min(1).describe('The error message after the last round.').optional(),
    as: identifierText.describe('The name of the number of the round, from 1.').default('round'),
    with: givenInputs,
    steps: stepList,
    ...anyStep,
  }),
  switch: z.strictObject({
    switch: z.string().describe('An expression whose value chooses one of `cases`.'),
    cases: z.record(z.string(), stepList).describe('The steps for each value.'),
    else: stepList.describe('The steps for all other values.').optional(),
    with: givenInputs,
    ...anyStep,
  }),
  end: z.strictObject({
    end: z.string().min(1).describe('Ends the runbook as done, with this message.'),
    id: anyStep.id,
    if: anyStep.if,
  }),
  phase: z.strictObject({
    phase: z.string().min(1).describe('A heading for the steps that follow, up to the next phase.'),
    with: givenInputs,
    onFailure: anyStep.onFailure,
  }),
  steps: z.strictObject({ steps: stepList.describe('A group of steps.'), with: givenInputs, ...anyStep }),
  parallel: z.strictObject({
    parallel: z
      .array(anything)
      .min(2, { error: 'Parallel steps must be at least two.' })
      .max(maxParallelSteps)
      .describe(
        'Steps that run at the same time. Use a group for a branch of several steps. No step may disrupt or destroy.',
      ),
    with: givenInputs,
    ...anyStep,
  }),
  set: z.strictObject({
    set: z.record(identifierText, anything).describe('Variables. Expressions read them as vars.NAME.'),
    ...anyStep,
  }),
  call: z.strictObject({
    call: z.string().describe('The name of the runbook to run as part of this one.'),
    with: z.record(z.string(), anything).describe('Its inputs.').default({}),
    ...anyStep,
  }),
  notify: z.strictObject({
    notify: z
      .strictObject({
        message: z.string().min(1).describe('The text of the notice.'),
        to: z
          .union([z.array(z.string()).min(1), z.string()])
          .describe("Names of channels in the worker's configuration. Default: all channels.")
          .optional(),
      })
      .describe('Sends a notice. If it cannot be delivered, the run continues.'),
    ...anyStep,
  }),
  approve: z.strictObject({ approve: waitingKeys.approve, ...anyStep }),
  manual: z.strictObject({ manual: waitingKeys.manual, ...anyStep }),
  ask: z.strictObject({ ask: waitingKeys.ask, ...anyStep }),
  wait: z.strictObject({ wait: waitingKeys.wait, ...anyStep }),
} as const

export type StepKind = keyof typeof stepSchemas
export const stepKinds: readonly StepKind[] = [
  'uses',
  'gate',
  'assert',
  'approve',
  'ask',
  'call',
  'end',
  'forEach',
  'manual',
  'notify',
  'parallel',
  'phase',
  'repeat',
  'set',
  'steps',
  'switch',
  'wait',
]

export type RunbookSource = z.output<typeof runbookSchema>
export type StepSource = { readonly [Kind in StepKind]: z.output<(typeof stepSchemas)[Kind]> }
