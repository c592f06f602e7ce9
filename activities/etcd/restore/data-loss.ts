import { z } from 'zod'
import type { Harm } from '../../../dsl/program/harm.ts'

/** The input with which a step states the data loss that it needs an approval for. */
export const loss = z
  .strictObject({
    source: z.string().default('').describe('Origin of the data: HOST:PATH, or HOST'),
    revision: z.int().default(-1).describe('The last revision that is kept; -1 if unknown'),
    knownRevision: z.int().default(-1).describe('The last revision that is lost; -1 if unknown'),
  })
  .optional()
  .describe('The data loss. Under a policy, an approval must cover it')

export const dataLoss = (input: { readonly loss?: z.output<typeof loss> }): Omit<Harm, 'cluster'> => ({
  kind: 'data-loss',
  ...input.loss,
})
