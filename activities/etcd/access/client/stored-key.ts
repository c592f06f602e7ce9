import { z } from 'zod'
import { isRecord, recordOf } from '../../../../dsl/util/json.ts'
import { count, header } from './answers.ts'

export const bytes = z
  .instanceof(Uint8Array)
  .transform((raw) => Buffer.from(raw.buffer, raw.byteOffset, raw.length))

export interface StoredKey {
  readonly key: Buffer
  readonly value: Buffer
  readonly version: number
  /** In decimal; "0" for none. */
  readonly lease: string
  readonly createRevision: number
  readonly modRevision: number
}

const empty = Buffer.alloc(0)
const bytesOf = (raw: unknown): Buffer => (Buffer.isBuffer(raw) ? raw : empty)
/** protobufjs decodes a 64-bit number into two halves. */
const numberOf = (raw: unknown): number =>
  isRecord(raw) ? Number(raw['high']) * 2 ** 32 + (Number(raw['low']) >>> 0) : Number(raw)

/** Converts a decoded `KeyValue` message. Its bytes are slices of the response. */
export function storedKeyOf(message: object): StoredKey {
  const raw: Readonly<Record<string, unknown>> = recordOf(message)
  return {
    key: bytesOf(raw['key']),
    value: bytesOf(raw['value']),
    version: numberOf(raw['version']),
    // Formatting a 64-bit number is slow, and most keys have no lease.
    lease: numberOf(raw['lease']) === 0 ? '0' : String(raw['lease']),
    createRevision: numberOf(raw['create_revision']),
    modRevision: numberOf(raw['mod_revision']),
  }
}

/** The decoder has converted the keys with `storedKeyOf`. */
export const rangeAnswer = z.object({
  header,
  kvs: z.custom<readonly StoredKey[]>(),
  more: z.boolean(),
  count,
})
