// Events are hashed as text, because a hash over columns would break if a column's type or default changed. A simple
// chain is enough: a run has hundreds of events, and the chain can be verified manually with `sha256sum`. A Merkle tree
// would only pay off with millions.
import { hash } from 'node:crypto'
import { orElse } from '../../dsl/util/attempt.ts'
import { canonicalText } from '../../dsl/util/canonical.ts'
import type { AuditEvent, NewEvent } from './event.ts'
import type { Checkpoint, StoredCheckpoint, StoredEvent } from './store.ts'

/** The "previous hash" of the first link in a chain. */
export const noHash = '0'.repeat(64)

/**
 * Computes the hash of the next link: the hex sha256 of the previous hash, a newline and the text, encoded as UTF-8.
 */
export function link(prev: string, text: string): string {
  return sha256(`${prev}\n${text}`)
}

export function sha256(content: string | Uint8Array): string {
  return hash('sha256', content)
}

/** Returns the hex sha256 of a value's canonical JSON. */
export const digestOf = (value: object): string => sha256(canonicalText(value))

/** Numbers an event and links it to the event before it. */
export function chained(event: NewEvent, seq: number, prev: string): StoredEvent {
  const whole: AuditEvent = { ...event, v: 1, seq }
  const text = canonicalText(whole)
  return { event: whole, text, hash: link(prev, text) }
}

/** Parses text that must be canonical JSON. Returns undefined for any other text. */
export function parseCanonical(text: string): unknown {
  return orElse(() => {
    const value: unknown = JSON.parse(text)
    return isCanonical(value, text) ? value : undefined
  })
}

/**
 * Checks whether `text` is canonical JSON, given its parsed `value`. This is as strict as comparing `text` with
 * `canonicalText(value)` but many times faster. It works because parsing preserves the order of all keys except
 * integers, which JavaScript always puts first and in ascending order.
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

/** Checks whether JavaScript treats the key as an array index: a non-negative integer below 2^32 - 1. */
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
