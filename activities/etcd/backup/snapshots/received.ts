import { z } from 'zod'
import { blankOf } from '../../../common/blank.ts'

/**
 * A snapshot that a member sent while its data was being copied. A backup can reuse this snapshot instead of requesting
 * a new one.
 */
export const receivedSnapshot = z.strictObject({
  from: z.string().describe('The host of the member that sent the snapshot. Empty if there is no snapshot'),
  host: z.string().describe('The host that stores the snapshot'),
  path: z
    .string()
    .regex(/^$|\.received$/)
    .describe('The path of the snapshot on that host'),
  begunAt: z.string().describe('When the snapshot was requested (UTC)'),
  revision: z.int().default(0).describe('The revision of the cluster at that time'),
})

export const noneReceived = blankOf(receivedSnapshot)
