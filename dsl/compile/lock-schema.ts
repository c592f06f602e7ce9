import { z } from 'zod'

/** The keys of a runbook that say what its runs lock. */
export const lockKeys = {
  cluster: z
    .string()
    .describe('The cluster that the run acts on and locks. Default: the only input of type cluster.')
    .optional(),
  lock: z
    .union([
      z.string().min(1),
      z.strictObject({
        hosts: z
          .union([z.string(), z.array(z.string())])
          .describe('The hosts that the run may change: a list, or an expression that gives one.'),
      }),
    ])
    .describe(
      'What a run without a cluster locks: a name, or { hosts: LIST }. Default: the hosts that it changes, or else the name of the runbook.',
    )
    .optional(),
}
