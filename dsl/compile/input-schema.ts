import { z } from 'zod'
import { inputTypes } from '../program/input-spec.ts'

const numberOrText = z.union([z.number(), z.string()])

export const inputSchema = z.strictObject({
  type: z.enum(inputTypes).describe('The type of the value.'),
  description: z.string().describe('The purpose of the input, in one sentence.').default(''),
  required: z
    .boolean()
    .describe('Whether the input must be given. Default: true, unless there is a default.')
    .optional(),
  default: z.unknown().describe('The value if the input is not given.').optional(),
  pattern: z.string().describe('A regular expression that the whole string must match.').optional(),
  min: numberOrText
    .describe(
      'The minimum of a number, duration or size, or the minimum length of a string or list. For hosts the default is 1.',
    )
    .optional(),
  max: numberOrText.describe('The maximum, as for `min`.').optional(),
  values: z.array(z.string()).min(1).describe('The values of an enum.').optional(),
  pick: z
    .enum(['host', 'member', 'time'])
    .describe('For a string or a list: what the form of the console offers to choose.')
    .optional(),
  of: z.string().describe('For the type output, which only a part can have: the action.').optional(),
})

export type InputSource = z.output<typeof inputSchema>
