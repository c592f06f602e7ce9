import { z } from 'zod'
import { oneOrMoreRoles } from '../policy/policy.ts'
import { answerTypes } from '../program/answer.ts'
import { harmKinds } from '../program/harm.ts'
import { inputSchema } from './input-schema.ts'
import { durationRule } from '../util/duration.ts'

/** A duration or a template. The compiler checks the value. */
export const durationTemplate = z.string({ error: durationRule })

const question = {
  brief: z
    .string()
    .min(1)
    .describe(
      'What people read first, in a few short lines: what is wrong, what will be done, what is lost, and whether that can be undone. The message is then shown on request.',
    )
    .optional(),
  by: oneOrMoreRoles
    .describe("The role in the worker's policy that may answer, or several roles. Default: everybody.")
    .optional(),
  expires: durationTemplate
    .describe('The step fails if nobody answers in this time: a duration, or an expression that returns one.')
    .optional(),
  remind: durationTemplate
    .describe(
      'The time between two reminders of the open question: a duration, or an expression that returns one.',
    )
    .optional(),
}

const revision = (meaning: string) =>
  z.union([z.int(), z.string()]).describe(`${meaning} -1 if it is unknown.`).optional()

const time = z.strictObject({
  until: z
    .string()
    .describe('A date and a time of day: `2027-03-01T02:00Z`. Without Z or an offset it needs `zone`.')
    .optional(),
  window: z
    .string()
    .describe(
      'Hours in which the run may go on: `02:00-04:00`, `Sat,Sun 02:00-04:00`, `Mon-Fri 22:00-06:00`.',
    )
    .optional(),
  zone: z.string().describe('The time zone: `UTC`, or a name such as `Europe/Berlin`.').optional(),
})

/** The keys of the steps that wait for a person or for a time. */
export const waitingKeys = {
  approve: z
    .strictObject({
      message: z
        .string()
        .min(1)
        .describe('The question, as Markdown: what will happen, and what the risk is.'),
      people: z.int().min(1).max(20).describe('How many different people must approve.').default(1),
      notRequester: z
        .boolean()
        .describe('Whether the person who started the run may not approve.')
        .default(false),
      covers: z
        .strictObject({
          harm: z.string().describe(`${harmKinds.join(', ')}, or an expression that returns one of them.`),
          source: z.string().describe('The origin of restored data: HOST:PATH, or HOST.').optional(),
          revision: revision('The last revision that is kept.'),
          knownRevision: revision('The last revision that is lost.'),
        })
        .describe(
          'The harm that the approval covers. Under a policy, later steps within it do not ask again.',
        )
        .optional(),
      inAdvance: z
        .string()
        .describe(
          'A condition. If it is true, the requester approves in advance, where the policy accepts that.',
        )
        .optional(),
      ...question,
    })
    .describe('Waits until a person approves. If the person rejects, the step fails with their comment.'),
  ask: z
    .strictObject({
      message: z.string().min(1).describe('The question, as Markdown.'),
      // The compiler checks the type, because it can explain why the other types of inputs are refused.
      type: z
        .string()
        .meta({
          enum: answerTypes,
          description: 'The type of the answer. Default: `enum` with `values`, else `string`.',
        })
        .optional(),
      values: z
        .union([z.array(z.unknown()), z.string()])
        .describe('The values to choose from: a list of strings, or an expression that returns one.')
        .optional(),
      default: z
        .unknown()
        .describe('The value if a person answers without one. An expiry does not use it.')
        .optional(),
      ...inputSchema.pick({ pattern: true, min: true, max: true }).shape,
      ...question,
    })
    .describe('Waits until a person gives a value, which later steps read as `steps.ID.answer`.'),
  wait: z
    .union([durationTemplate, time], { error: durationRule })
    .describe(
      'How long to wait: a duration, an expression that returns one, or a map with `until` or `window`.',
    ),
  manual: z
    .strictObject({
      message: z.string().min(1).describe('What a person must do by hand, as Markdown.'),
      confirm: z
        .string()
        .min(1)
        .describe('Text that the person must type to confirm, such as the name of the host.')
        .optional(),
      ...question,
    })
    .describe('Waits until a person confirms that they did something by hand.'),
}
