import { createPublicKey, type KeyObject, verify as verifySignature } from 'node:crypto'
import { orElse } from '../../dsl/util/attempt.ts'
import { recordOf } from '../../dsl/util/json.ts'
import { link, noHash, parseCanonical } from '../record/chain.ts'
import { fingerprint } from './seal-key.ts'
import type { Row } from '../record/sql.ts'
import {
  type Checkpoint,
  checkpointKinds,
  type VerificationFinding,
  type StoredCheckpoint,
} from '../record/store.ts'

/** A checkpoint with a valid hash and signature. */
export interface KnownCheckpoint {
  readonly checkpoint: Checkpoint
  readonly hash: string
  readonly fingerprint: string
}

/** Converts a checkpoint to the table row format that verification reads. */
export function checkpointRow({
  text,
  hash,
  signature,
  publicKey,
}: Omit<StoredCheckpoint, 'checkpoint'>): Row {
  return { text, hash, signature, public_key: publicKey }
}

/**
 * Returns a function to call with each checkpoint row, oldest first. It adds findings to `wrong`, and returns the
 * checkpoint if its signed text can still be believed. With `whole`, gaps in the sequence are errors; a bundle has gaps
 * because it only contains the checkpoints of one run. `after` is the checkpoint before the first row.
 */
export function createCheckpointReader(
  whole: boolean,
  wrong: VerificationFinding[],
  needsSignature: (row: Row) => boolean = () => true,
  after?: KnownCheckpoint,
): (row: Row) => KnownCheckpoint | undefined {
  let before: { readonly n: number; readonly hash?: string } = {
    n: after?.checkpoint.n ?? 0,
    hash: after?.hash ?? noHash,
  }
  return (row) => {
    const read = readCheckpoint(row, needsSignature(row))
    if (typeof read === 'string') {
      const { run, n } = row
      before = { n: whole || typeof n !== 'number' ? before.n + 1 : n }
      wrong.push({ checkpoint: before.n, ...(typeof run === 'string' && { run }), message: read })
      return undefined
    }
    const { checkpoint, hash } = read
    const { n, prev, run, workflow } = checkpoint
    const expected = before
    before = { n, hash }
    const add = (message: string) => void wrong.push({ checkpoint: n, run, workflow, message })
    const copy = changedCopy(row, read)
    if (copy !== undefined) add(copy)
    if (whole && n > expected.n + 1)
      wrong.push({
        checkpoint: expected.n + 1,
        message: `Checkpoint ${expected.n + 1} is missing: checkpoint ${n} follows checkpoint ${expected.n}.`,
      })
    if (n <= expected.n) return add(`Checkpoint ${n} is out of order: it follows checkpoint ${expected.n}.`)
    if (n === expected.n + 1 && expected.hash !== undefined && prev !== expected.hash)
      return add(
        `Checkpoint ${n} was signed after a checkpoint with the hash ${prev}, but the previous one has ${expected.hash}.`,
      )
    return read
  }
}

/** Checks a checkpoint in isolation, ignoring the chain. Returns an error message if it is invalid. */
function readCheckpoint(row: Row, needsSignature: boolean): KnownCheckpoint | string {
  const { text, signature, public_key: publicKey } = row
  if (typeof text !== 'string' || typeof signature !== 'string' || typeof publicKey !== 'string')
    return 'A checkpoint is missing its text, signature or key.'
  const checkpoint = parse(text)
  if (checkpoint === undefined) return `A checkpoint has invalid text: ${short(text)}.`
  const name = `Checkpoint ${checkpoint.n}`
  const known = keyOf(publicKey)
  if (known === undefined) return `${name}: its public key is not a valid Ed25519 key.`
  if (needsSignature && !isSigned(text, signature, known.key))
    return `${name}: its signature does not match its text and public key. One of the three was modified.`
  return { checkpoint, hash: link(checkpoint.prev, text), fingerprint: known.fingerprint }
}

/** Compares the columns of a row with the signed text. */
function changedCopy(row: Row, { checkpoint, hash }: KnownCheckpoint): string | undefined {
  const name = `Checkpoint ${checkpoint.n}`
  if (row['hash'] !== hash) return `${name}: its hash is ${short(row['hash'])} but should be ${hash}.`
  const signed = recordOf(checkpoint)
  const column = Object.keys(row).find((one) => !ownColumns.has(one) && row[one] !== signed[one])
  return (
    column &&
    `${name}: the column "${column}" is ${short(row[column])}, but the signed text has ${short(signed[column])}.`
  )
}

const ownColumns: ReadonlySet<string> = new Set(['text', 'hash', 'signature', 'public_key'])

function parse(text: string): Checkpoint | undefined {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- checked below
  const checkpoint = parseCanonical(text) as Checkpoint | undefined | null
  if (checkpoint?.v !== 1) return undefined
  const { n, seq, kind, run, workflow, head, prev, at } = checkpoint
  const isValid =
    Number.isSafeInteger(n) &&
    Number.isSafeInteger(seq) &&
    checkpointKinds.includes(kind) &&
    [run, workflow, head, prev, at, ...Object.values(recordOf(checkpoint.listing))].every(
      (part) => typeof part === 'string',
    )
  return isValid ? checkpoint : undefined
}

interface PublicKey {
  readonly key: KeyObject
  readonly fingerprint: string
}

/** Parsing a key takes longer than verifying a short run, and a log has few keys. */
const keys = new Map<string, PublicKey | undefined>()
const mostKeys = 1000

function keyOf(publicKey: string): PublicKey | undefined {
  if (keys.size > mostKeys) keys.clear()
  if (!keys.has(publicKey)) keys.set(publicKey, parseKey(publicKey))
  return keys.get(publicKey)
}

/** Accepts only the exact PEM encoding that Quorate writes, so that even a one-byte change is detected. */
function parseKey(publicKey: string): PublicKey | undefined {
  const key = orElse(() => createPublicKey(publicKey))
  if (key?.asymmetricKeyType !== 'ed25519') return undefined
  const same = key.export({ type: 'spki', format: 'pem' }).toString() === publicKey
  return same ? { key, fingerprint: fingerprint(publicKey) } : undefined
}

function isSigned(text: string, signature: string, key: KeyObject): boolean {
  const bytes = Buffer.from(signature, 'base64')
  return bytes.toString('base64') === signature && verifySignature(null, Buffer.from(text), key, bytes)
}

/** Formats a value for a message. */
export function short(value: unknown): string {
  const shown = ArrayBuffer.isView(value) ? `${value.byteLength} bytes` : (JSON.stringify(value) ?? 'missing')
  return shown.length > MAX_LENGTH ? `${shown.slice(0, MAX_LENGTH)}…` : shown
}

const MAX_LENGTH = 120
