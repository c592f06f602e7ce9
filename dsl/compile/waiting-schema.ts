import { z } from 'zod'
import { oneOrMoreRoles } from '../policy/policy.ts'
import { answerTypes } from '../program/answer.ts'
import { consequenceKinds, mostConsequences } from '../program/consequence.ts'
import { harmKinds } from '../program/harm.ts'
import { inputSchema } from './input-schema.ts'
import { durationRule } from '../util/duration.ts'

/** A duration or a template. The compiler checks the value. */
export const durationTemplate = z.string({ error: durationRule })

const text = z.string().min(1)

const question = {
  brief: text
    .describe(
      'A summary that is shown first, in a few short lines: what is wrong, what will be done, what will be lost, and whether the change can be undone. The full message is shown on request.',
    )
    .optional(),
  by: oneOrMoreRoles
    .describe("The role or roles in the worker's policy that can answer. Default: anyone.")
    .optional(),
  expires: durationTemplate
    .describe(
      'The step fails if there is no answer within this time: a duration, or an expression that returns one.',
    )
    .optional(),
  remind: durationTemplate
    .describe(
      'The interval between reminders while the question is unanswered: a duration, or an expression that returns one.',
    )
    .optional(),
}

const revision = (meaning: string) =>
  z.union([z.int(), z.string()]).describe(`${meaning} -1 if unknown.`).optional()

const consequence = z.strictObject({
  kind: z.string().describe(`${consequenceKinds.join(', ')}, or an expression that returns one of them.`),
  text: z.string().describe('The consequence, as plain text. If it is empty, the consequence is left out.'),
  brief: text
    .describe('A few words that replace `text` in the short form. For a note, its subject.')
    .optional(),
  code: text.describe('A name for the consequence, so that the run does not ask about it twice.').optional(),
  if: z.string().describe('A condition. If it is false, the consequence is left out.').optional(),
})

const time = z.strictObject({
  until: z
    .string()
    .describe('A date and time, such as `2027-03-01T02:00Z`. Without Z or an offset, `zone` is required.')
    .optional(),
  window: z
    .string()
    .describe(
      'The time window in which the run can continue, such as `02:00-04:00`, `Sat,Sun 02:00-04:00`, `Mon-Fri 22:00-06:00`.',
    )
    .optional(),
  zone: z.string().describe('The time zone: `UTC`, or a name such as `Europe/Berlin`.').optional(),
})

/** The keys of steps that wait for a user or for a specific time. */
export const waitingKeys = {
  approve: z
    .strictObject({
      consequences: z
        .union([
          z
            .array(z.union([consequence, z.string()]))
            .min(1)
            .max(mostConsequences),
          z.string(),
        ])
        .describe(
          'What the approver must know. The short and the long form of the question are both built from this list. An expression can return consequences too.',
        )
        .optional(),
      message: text
        .describe(
          'The question, as Markdown. With `consequences`, it is optional and only adds evidence to the details.',
        )
        .optional(),
      people: z.int().min(1).max(20).describe('The number of distinct approvers required.').default(1),
      notRequester: z
        .boolean()
        .describe('If true, the user who started the run cannot approve.')
        .default(false),
      covers: z
        .strictObject({
          harm: z.string().describe(`${harmKinds.join(', ')}, or an expression that returns one of them.`),
          source: z.string().describe('The source of the restored data: HOST:PATH, or HOST.').optional(),
          revision: revision('The last revision that is kept.'),
          knownRevision: revision('The last revision that is lost.'),
        })
        .describe(
          'The harm that the approval covers. Under a policy, later steps within that scope need no further approval.',
        )
        .optional(),
      inAdvance: z
        .string()
        .describe(
          'A condition. If it is true, the requester approves in advance. This only applies if the policy allows advance approval.',
        )
        .optional(),
      early: z
        .boolean()
        .describe('Keep running while the question is open, up to the next "approve" step.')
        .optional(),
      whenRequired: z
        .string()
        .describe(
          `${harmKinds.join(', ')}, or an expression that returns one of them or "". Unless it is "", the step asks only if the policy requires an approval for that impact and the run has none.`,
        )
        .optional(),
      ...question,
    })
    .describe('Waits for approval. If an approver rejects, the step fails with their comment.'),
  ask: z
    .strictObject({
      message: text.describe('The question, as Markdown.'),
      // The compiler checks the type, because it can explain why other input types are not allowed here.
      type: z
        .string()
        .meta({
          enum: answerTypes,
          description: 'The type of the answer. Default: `enum` if `values` is set, otherwise `string`.',
        })
        .optional(),
      values: z
        .union([z.array(z.unknown()), z.string()])
        .describe('The values to choose from: a list of strings, or an expression that returns one.')
        .optional(),
      default: z
        .unknown()
        .describe('The value to use if a user answers without one. Not used when the question expires.')
        .optional(),
      ...inputSchema.pick({ pattern: true, min: true, max: true }).shape,
      ...question,
    })
    .describe('Waits for a user to enter a value, which later steps read as `steps.ID.answer`.'),
  wait: z
    .union([durationTemplate, time], { error: durationRule })
    .describe(
      'How long to wait: a duration, an expression that returns one, or a map with `until` or `window`.',
    ),
  manual: z
    .strictObject({
      message: text.describe('What the operator must do manually, as Markdown.'),
      confirm: text
        .describe('Text that the operator must type to confirm, such as the host name.')
        .optional(),
      ...question,
    })
    .describe('Waits for an operator to confirm that a manual task is done.'),
}
