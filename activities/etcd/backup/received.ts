import { z } from 'zod'

/** A snapshot that a member has sent for a copy of its data. A backup can use it, so that the member need not send another. */
export const receivedSnapshot = z.strictObject({
  from: z.string().describe('The host of the member that sent it; "" if there is none'),
  host: z.string().describe('The host that has it'),
  path: z
    .string()
    .regex(/^$|\.received$/)
    .describe('Its path there'),
  begunAt: z.string().describe('When the member was asked for it, in UTC'),
  revision: z.int().default(0).describe('The revision of the cluster at that time'),
})

export const noneReceived: z.output<typeof receivedSnapshot> = {
  from: '',
  host: '',
  path: '',
  begunAt: '',
  revision: 0,
}
