import { z } from 'zod'

/** The keys of a runbook that say what its runs lock. */
export const lockKeys = {
  cluster: z
    .string()
    .describe('The cluster that the run acts on and locks. Default: the only input of type cluster.')
    .optional(),
}
