import { orElse } from '../../dsl/util/attempt.ts'
import type { RawRecord } from '../record/archive.ts'
import { link, noHash, parseCanonical } from '../record/chain.ts'
import { blobsOf, columnsOf } from '../record/columns.ts'
import type { AuditEvent } from '../record/event.ts'
import { eventNames } from '../record/events-page.ts'
import type { Row } from '../record/sql.ts'
import { isRecord } from '../../dsl/util/json.ts'
import { blobContent } from '../record/sql-store.ts'
import type { Checkpoint, VerificationFinding } from '../record/store.ts'
import { type Incomplete, missingStepFinder } from './missing-steps.ts'
import { short } from './verify-checkpoints.ts'
import { countOf } from '../../dsl/util/text.ts'

/** The result of reading a run up to its last event, or up to the first error. */
export interface RunCheck {
  /** The number of events read. */
  readonly events: number
  readonly workflow?: string | undefined
  /** Whether the run has a `run.ended` event. */
  readonly ended: boolean
  readonly incomplete?: Incomplete | undefined
  readonly wrong?: VerificationFinding | undefined
}

/** For each blob in the audit log, whether it matches its digest. */
export type BlobChecks = ReadonlyMap<string, boolean>

/** Checks a run's events: their hash chain, columns and blobs, and the hashes signed by checkpoints. */
export async function checkRun(
  record: RawRecord,
  run: string,
  checkpoints: readonly Checkpoint[],
  blobs: BlobChecks,
): Promise<RunCheck> {
  const signed = signedHeads(checkpoints)
  const ids = new Set<string>()
  const used = new Set<string>()
  const finder = missingStepFinder()
  const sealed = checkpoints.findLast(({ kind }) => kind === 'sealed')?.seq ?? Infinity
  const names = new Set<string>()
  let prev = noHash
  let seq = 0
  let workflow: string | undefined
  let ended = false
  for await (const row of record.eventRows(run)) {
    seq++
    const found = (message: string): RunCheck => ({
      events: seq,
      ended,
      wrong: { run, workflow, seq, message },
    })
    const event = readEvent(row, run, seq)
    if (typeof event === 'string') return found(event)
    workflow ??= event.workflow
    const name = `Event ${seq} (${event.id})`
    const { text, hash } = row
    const expected = link(prev, String(text))
    if (hash !== expected)
      return found(
        `${name}: its hash is ${short(hash)} but should be ${expected}. This event or the previous one was modified, or an event between them was deleted.`,
      )
    const [columns, digests] = orElse(() => [columnsOf(event), blobsOf(event)] as const) ?? []
    if (columns === undefined || digests === undefined) return found(`${name}: its data is invalid.`)
    const column = 'seq' in row ? changedColumn(row, columns) : undefined
    if (column !== undefined) return found(`${name}: ${column}`)
    if (ids.has(event.id)) return found(`${name}: an earlier event has the same ID.`)
    ids.add(event.id)
    if (seq > sealed && happenOnce.has(event.name) && names.has(event.name))
      return found(`${name}: a second ${event.name} event was added after the run was sealed.`)
    names.add(event.name)
    const checkpoint = signed.get(seq)
    if (checkpoint !== undefined && checkpoint.head !== hash)
      return found(
        `The events up to ${seq} were rewritten: checkpoint ${checkpoint.n} has the hash ${checkpoint.head}, but the event has ${expected}.`,
      )
    for (const digest of digests) {
      used.add(digest)
      if (!blobs.has(digest)) return found(`${name}: the blob ${digest} is missing.`)
      if (blobs.get(digest) === false) return found(`${name}: the blob ${digest} does not match its digest.`)
    }
    ended ||= event.name === 'run.ended'
    finder.add(event)
    prev = expected
  }
  const wrong = await checkEnd(record, run, seq, checkpoints, used)
  const incomplete = wrong ? undefined : await finder.incomplete((digest) => readBlob(record, run, digest))
  return { events: seq, ended, workflow, incomplete, wrong: wrong && { run, workflow, ...wrong } }
}

/** Workers write these with a fixed ID, so a run never gets a second one. */
const happenOnce: ReadonlySet<string> = new Set(['run.began', 'run.admitted', 'run.ended', 'history.copied'])

async function readBlob(record: RawRecord, run: string, digest: string): Promise<Uint8Array | undefined> {
  for await (const row of record.blobRows(run)) if (row['sha256'] === digest) return blobContent(row)
  return undefined
}

/** Maps an event's sequence number to the checkpoint that signed its hash. */
function signedHeads(checkpoints: readonly Checkpoint[]): ReadonlyMap<number, Checkpoint> {
  // If two checkpoints sign the same event, the earlier one wins: an attacker can only have added the later one.
  return new Map(checkpoints.toReversed().map((checkpoint) => [checkpoint.seq, checkpoint]))
}

/** Parses an event. Returns an error message if the row itself is invalid. */
function readEvent({ text, hash }: Row, run: string, seq: number): AuditEvent | string {
  if (typeof text !== 'string' || typeof hash !== 'string') return `Event ${seq} is missing its text or hash.`
  const event = parse(text)
  if (event === undefined) return `Event ${seq}: its text is invalid: ${short(text)}.`
  if (event.run !== run) return `Event ${seq}: its text specifies a different run: ${short(event.run)}.`
  if (event.seq !== seq)
    return event.seq > seq
      ? `Event ${seq} is missing. The next one is event ${event.seq}.`
      : `Found event ${event.seq} where event ${seq} was expected.`
  return event
}

function parse(text: string): AuditEvent | undefined {
  // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- checked below
  const event = parseCanonical(text) as AuditEvent | undefined | null
  const isValid =
    event?.v === 1 &&
    Number.isSafeInteger(event.seq) &&
    [event.run, event.workflow, event.id, event.at].every((part) => typeof part === 'string') &&
    eventNames.includes(event.name) &&
    isRecord(event.data)
  return isValid ? event : undefined
}

/** Compares the columns of a row with the event's text. */
function changedColumn(row: Row, expected: Row): string | undefined {
  const { text: _text, hash: _hash, ...stored } = row
  const name = [...Object.keys(expected), ...Object.keys(stored)].find(
    (name) => stored[name] !== expected[name],
  )
  return name === undefined
    ? undefined
    : `the column "${name}" is ${short(stored[name])}, but the text has ${short(expected[name])}.`
}

/** Runs the checks that need the whole run: missing events, events left after a removal, and the `uses` table. */
async function checkEnd(
  record: RawRecord,
  run: string,
  events: number,
  checkpoints: readonly Checkpoint[],
  used: ReadonlySet<string>,
): Promise<Omit<VerificationFinding, 'run'> | undefined> {
  const removed = checkpoints.find(({ kind }) => kind === 'removed')
  if (removed !== undefined)
    return events === 0
      ? undefined
      : { seq: 1, message: `Checkpoint ${removed.n} removed the run, but it still has events.` }
  const beyond = checkpoints.find(({ seq }) => seq > events)
  if (beyond !== undefined)
    return {
      workflow: beyond.workflow,
      seq: events + 1,
      message: `Event ${events + 1} is missing: checkpoint ${beyond.n} covers ${countOf(beyond.seq, 'event')}, but the run has ${events}.`,
    }
  const listed = await record.uses?.(run)
  const differs =
    listed && [...used, ...listed].find((digest) => used.has(digest) !== listed.includes(digest))
  return differs === undefined
    ? undefined
    : { message: `The "uses" table does not match the run's events for blob ${short(differs)}.` }
}
