import { z } from 'zod'
import { oneOrMoreRoles } from '../policy/policy.ts'
import { durationRule } from '../util/duration.ts'

/** A duration or a template. The compiler checks the value. */
export const durationTemplate = z.string({ error: durationRule })

const question = {
  by: oneOrMoreRoles
    .describe("The role in the worker's policy that may answer, or several roles. Default: everybody.")
    .optional(),
  expires: durationTemplate
    .describe('The step fails if nobody answers in this time: a duration, or an expression that returns one.')
    .optional(),
}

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
      ...question,
    })
    .describe('Waits until a person approves. If the person rejects, the step fails with their comment.'),
  wait: durationTemplate.describe('How long to wait: a duration, or an expression that returns one.'),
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
