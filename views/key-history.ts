import { z } from 'zod'

export const keyBurst = z.strictObject({
  time: z.string().describe('The time of the first change in UTC; "" if unknown'),
  until: z.string().describe('The time of the last change in UTC; "" if unknown'),
  firstRevision: z.int().describe('The revision of the first change'),
  lastRevision: z.int().describe('The revision of the last change'),
  created: z.int().describe('The number of keys that were created'),
  changed: z.int().describe('The number of writes to existing keys'),
  deleted: z.int().describe('The number of keys that were deleted'),
  keys: z.array(z.string()).describe('The first five keys, in quotes. If keys were deleted, only those'),
  kinds: z.record(z.string(), z.int()).describe('The numbers of those keys by Kubernetes kind'),
  namespace: z.string().describe('The Kubernetes namespace that was deleted; "" for other bursts'),
  inputs: z.record(z.string(), z.string()).describe('The inputs of `command`, except the cluster'),
  command: z
    .string()
    .describe('Restores the state before the burst; "" if it only created keys, or that state is gone'),
  caveat: z.string().describe('What to know before you restore it; "" if nothing'),
})

export type KeyBurst = z.output<typeof keyBurst>

/** What happened to a cluster's keys in a period. */
export const keyHistory = z.strictObject({
  summary: z.string().describe('What was read, and what was found'),
  bursts: z.array(keyBurst).describe('The largest and the latest bursts, 20 at most, latest first'),
  folded: z.array(z.string()).describe('The changes that are not in these bursts'),
  unknown: z.array(z.string()).describe('What could not be read'),
})

export type KeyHistory = z.output<typeof keyHistory>
