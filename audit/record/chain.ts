// Events are hashed as text, because a changed type or default of a column would break hashes over columns. A chain is
// enough: a run has hundreds of events, and `sha256sum` can follow it by hand. A Merkle tree pays off with millions.
import { createHash } from 'node:crypto'
import { canonicalText } from '../../dsl/util/canonical.ts'
import type { AuditEvent, NewEvent } from './event.ts'
import type { Checkpoint, StoredCheckpoint, StoredEvent } from './store.ts'

/** The hash before the first link of a chain. */
export const noHash = '0'.repeat(64)

/** The hash of the next link: sha256 in hex over the previous hash, a newline and the text, as UTF-8. */
export function link(prev: string, text: string): string {
  return sha256(`${prev}\n${text}`)
}

export function sha256(content: string | Uint8Array): string {
  return createHash('sha256').update(content).digest('hex')
}

/** Numbers an event and links it to the event before it. */
export function chained(event: NewEvent, seq: number, prev: string): StoredEvent {
  const whole: AuditEvent = { ...event, v: 1, seq }
  const text = canonicalText(whole)
  return { event: whole, text, hash: link(prev, text) }
}

/** Parses text that must be canonical JSON. Returns undefined for any other text. */
export function parseCanonical(text: string): unknown {
  try {
    const value: unknown = JSON.parse(text)
    return isCanonical(value, text) ? value : undefined
  } catch {
    return undefined
  }
}

/**
 * Tells whether `text` is canonical JSON. `value` is the parsed `text`. This is as strict as comparing `text` with
 * `canonicalText(value)`, and many times faster: parsing keeps the order of all keys except whole numbers, which JavaScript
 * always puts first and in ascending order.
 */
export function isCanonical(value: unknown, text: string): boolean {
  return JSON.stringify(value) === text && isSorted(value)
}

function isSorted(value: unknown): boolean {
  if (typeof value !== 'object' || value === null) return true
  if (Array.isArray(value)) return value.every(isSorted)
  let before: string | undefined
  for (const [key, part] of Object.entries(value)) {
    if (!isSorted(part)) return false
    if (isIndex(key)) continue
    if (before !== undefined && before > key) return false
    before = key
  }
  return true
}

/** Tells whether JavaScript treats the key as an array index: a whole number below 2^32 - 1. */
function isIndex(key: string): boolean {
  const first = key.charCodeAt(0)
  return first >= 48 && first <= 57 && /^(0|[1-9]\d{0,9})$/.test(key) && Number(key) < 2 ** 32 - 1
}

/** Hashes and signs a checkpoint. */
export function signed(
  checkpoint: Checkpoint,
  sign: (text: string) => Pick<StoredCheckpoint, 'signature' | 'publicKey'>,
): StoredCheckpoint {
  const text = canonicalText(checkpoint)
  return { checkpoint, text, hash: link(checkpoint.prev, text), ...sign(text) }
}
