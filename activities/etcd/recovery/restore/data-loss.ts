import { z } from 'zod'
import type { Harm } from '../../../../dsl/program/harm.ts'

/** The input in which a step declares the data loss that needs approval. */
export const loss = z
  .strictObject({
    source: z.string().default('').describe('Origin of the data: HOST:PATH, or HOST'),
    revision: z.int().default(-1).describe('The last revision that is preserved; -1 if unknown'),
    knownRevision: z.int().default(-1).describe('The last revision that is lost; -1 if unknown'),
  })
  .optional()
  .describe('The expected data loss. If a policy applies, this loss requires approval')

export const dataLoss = (input: { readonly loss?: z.output<typeof loss> }): Omit<Harm, 'cluster'> => ({
  kind: 'data-loss',
  ...input.loss,
})
