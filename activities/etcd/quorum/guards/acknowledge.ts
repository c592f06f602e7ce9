import { z } from 'zod'

/**
 * The input with which an operator confirms that unreachable hosts will never restart etcd with their existing data.
 */
export const acknowledgeUnreachable = z
  .array(z.string())
  .default([])
  .describe(
    'Unreachable hosts on which etcd is guaranteed never to start again with its existing data. Applies only to runs on a cluster that has lost quorum',
  )
