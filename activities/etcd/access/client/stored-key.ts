import { z } from 'zod'
import { count, header } from './answers.ts'

export const bytes = z
  .instanceof(Uint8Array)
  .transform((raw) => Buffer.from(raw.buffer, raw.byteOffset, raw.length))

export const storedKey = z
  .object({
    key: bytes,
    value: bytes,
    create_revision: count,
    mod_revision: count,
    version: count,
    lease: z.string(),
  })
  .transform(({ create_revision: createRevision, mod_revision: modRevision, ...same }) => ({
    ...same,
    createRevision,
    modRevision,
  }))

export const rangeAnswer = z.object({ header, kvs: z.array(storedKey), more: z.boolean(), count })

export type StoredKey = z.output<typeof storedKey>
