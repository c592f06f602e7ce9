import { z } from 'zod'

/** Each hold has a note under this prefix, followed by Patroni's. */
export const notePrefix = 'quorate/patroni'

export const noteKey = (prefix: string): Buffer => Buffer.from(notePrefix + prefix)

export const serverUrls = z.object({
  name: z.string().describe('Its name in Patroni; "" if unknown'),
  apiUrl: z.string().describe('The URL of its REST API; "" if unknown'),
  databaseUrl: z.string().describe('The URL of its PostgreSQL; "" if unknown'),
})

export type ServerUrls = z.output<typeof serverUrls>

export const note = z.object({
  /** The servers that were known when the data was restored, and the addresses of those that were running. */
  names: z.array(z.string()),
  addresses: z.array(z.string()),
  urls: z.array(serverUrls).default([]),
  /** The primary in the restored data. */
  before: z.string(),
  /** The dynamic configuration in the restored data, which Patroni is never shown. */
  config: z.record(z.string(), z.unknown()).optional(),
  /** True if that makes the site a standby cluster, but no server was its standby leader. */
  mayBeDemoted: z.boolean().default(false),
  /** The replicas that had replayed a commit since PostgreSQL started. A demoted primary has not. */
  replicated: z.array(z.string()).default([]),
  /** Only in a hold made by 0.4.0, which kept the `config` key and paused the cluster in it. */
  wasPaused: z.boolean().optional(),
})

export type Note = z.output<typeof note>
