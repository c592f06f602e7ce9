import { z } from 'zod'
import { inputTypes } from '../program/input-spec.ts'

const numberOrText = z.union([z.number(), z.string()])

export const inputSchema = z.strictObject({
  type: z.enum(inputTypes).describe('The type of the value.'),
  description: z.string().describe('The purpose of the input, in one sentence.').default(''),
  required: z
    .boolean()
    .describe('Whether the input is required. Default: true, unless the input has a default.')
    .optional(),
  default: z.unknown().describe('The value to use if the input is omitted.').optional(),
  pattern: z.string().describe('A regular expression that the whole string must match.').optional(),
  min: numberOrText
    .describe(
      'The minimum value of a number, duration or size, or the minimum length of a string or list. For an input of type hosts, the default minimum is 1.',
    )
    .optional(),
  max: numberOrText.describe('The maximum value or length. See `min`.').optional(),
  values: z.array(z.string()).min(1).describe('The allowed values of an enum.').optional(),
  pick: z
    .enum(['host', 'member', 'time'])
    .describe('For a string or a list: the kind of value that the console form lets the user pick.')
    .optional(),
  choice: z
    .string()
    .min(1)
    .max(100)
    .describe(
      'A heading. The console form shows inputs with the same heading together, and asks for at least one.',
    )
    .optional(),
  repeatable: z
    .boolean()
    .describe('If false, `--like` does not repeat a value other than the default. Use it for a confirmation.')
    .optional(),
  of: z
    .string()
    .describe('For inputs of type output (parts only): the action that produces the output.')
    .optional(),
})

export type InputSource = z.output<typeof inputSchema>
