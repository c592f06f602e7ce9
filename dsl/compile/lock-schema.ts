import { z } from 'zod'

/** The runbook keys that define what a run locks. */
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
          .describe(
            'The hosts that the run is allowed to change: a list, or an expression that returns one.',
          ),
      }),
    ])
    .describe(
      'The lock for a run that has no cluster: a name, or { hosts: LIST }. By default, the run locks the hosts that it changes. If it changes no hosts, it locks the runbook name.',
    )
    .optional(),
}
