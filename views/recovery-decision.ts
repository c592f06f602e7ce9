import { z } from 'zod'
import type { Loss } from './recovery.ts'

/** The decision of a recovery as the event `recovery.decided` stores it. An absent field is unknown. */

const [text, whole] = [z.string(), z.int()]
const [count, why] = [
  whole.describe('Revisions, or log entries for a survivor'),
  text.describe('Why more may be lost'),
]

export const loss = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('none') }),
  z.object({ kind: z.literal('exact'), count }),
  z.object({ kind: z.literal('atLeast'), count, why }),
  z.object({ kind: z.literal('unknown'), why }),
]) satisfies z.ZodType<Loss>

export const decidedRecovery = z.object({
  quorate: z.literal('recovery/1'),
  situation: text,
  source: z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('start'), hosts: z.array(text) }),
    z.object({
      kind: z.enum(['survivor', 'database', 'backup']),
      host: text,
      path: text,
      evidence: text,
      /** Set for the data of a member, in place. */
      member: text.optional(),
      clusterId: text.optional(),
      /** Set for a backup of another cluster. */
      cluster: text.optional(),
      revision: whole.optional(),
      takenAt: text.optional(),
      wholeUntil: text.optional(),
      /** False if writes from before the source's own may be lost too. */
      isContinuous: z.boolean(),
      /** The source has every write from before this time. */
      completeUntil: text.optional(),
    }),
  ]),
  loss,
  givenUp: z.array(text),
  /** The host of each restored member. */
  members: z.record(text, text),
  leases: z.enum(['valid', 'replaced', 'kept']),
})

export type DecidedRecovery = z.output<typeof decidedRecovery>
