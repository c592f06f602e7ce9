import { z } from 'zod'
import { type Consequence, consequenceKinds, type ConsequenceKind } from '../../dsl/program/consequence.ts'

/** The output field of an action whose findings an approver must see. */
export const consequenceList = z
  .array(
    z.strictObject({
      kind: z.enum(consequenceKinds).describe('What the consequence is about'),
      code: z.string().describe('Identifies the consequence'),
      text: z.string().describe('The consequence in full'),
      brief: z.string().describe('The same in a few words; "" if `text` is short'),
      none: z.literal(true).exactOptional().describe('Set for a `loss` that says that nothing is lost'),
    }),
  )
  .describe('For the `consequences` of an `approve` step')

export type FoundConsequence = Consequence & Required<Pick<Consequence, 'code' | 'brief'>>

/** Returns a list with the consequence, or an empty one if it has no text. */
export const consequence = (
  kind: ConsequenceKind,
  code: string,
  text: string | false | undefined,
  brief = '',
): FoundConsequence[] => (text ? [{ kind, code, text, brief }] : [])
