import type { Archive, CheckpointContext } from './archive.ts'
import { chained, noHash } from './chain.ts'
import { blobsOf, columnsOf } from './columns.ts'
import type { AuditEvent, NewEvent } from './event.ts'
import { listingSteps } from './listing.ts'
import { insertStatement, number, parseStored, statement, type Steps, textColumn } from './sql.ts'
import { type Checkpoint, type StoredCheckpoint, StoreError } from './store.ts'

/** The last link of a run's chain. */
type ChainEnd = Pick<NonNullable<CheckpointContext['head']>, 'seq' | 'hash'>

/** Appends each event to the chain of its run, unless the run already has an event with that ID. */
export function* appendSteps(events: readonly NewEvent[]): Steps<void> {
  const ends = new Map<string, ChainEnd>()
  for (const event of events) {
    const end = ends.get(event.run) ?? (yield* endOf(event.run))
    const { event: whole, text: stored, hash } = chained(event, end.seq + 1, end.hash)
    const row = { ...columnsOf(whole), hash, text: stored }
    const inserted = yield insertStatement('events', row, 'on conflict (run, id) do nothing returning seq')
    if (inserted.length > 0) yield* linkBlobs(whole)
    ends.set(event.run, inserted.length > 0 ? { seq: end.seq + 1, hash } : end)
  }
}

/** Reads the last event of a run, if it has any. */
function* headOf(run: string): Steps<CheckpointContext['head']> {
  const [last] = yield statement(
    'select seq, hash, workflow from events where run = ? order by seq desc limit 1',
    run,
  )
  return (
    last && {
      seq: number(last, 'seq'),
      hash: textColumn(last, 'hash'),
      workflow: textColumn(last, 'workflow'),
    }
  )
}

function* endOf(run: string): Steps<ChainEnd> {
  const head = yield* headOf(run)
  if (head !== undefined) return head
  const [removed] = yield statement(
    `select text from checkpoints where run = ? and kind = 'removed' limit 1`,
    run,
  )
  if (removed !== undefined)
    throw new StoreError(`The run ${run} was removed from the audit log. No more events can be added to it.`)
  return { seq: 0, hash: noHash }
}

/** Records that the run uses the event's blobs. */
function* linkBlobs(event: AuditEvent): Steps<void> {
  for (const digest of blobsOf(event)) {
    const [found] = yield statement('select 1 from blobs where sha256 = ?', digest)
    if (found === undefined)
      throw new StoreError(
        `Event ${event.id} of run ${event.run} references blob ${digest}, which is not in the audit log. Store the blob first.`,
      )
    yield insertStatement('uses', { run: event.run, sha256: digest }, 'on conflict do nothing')
  }
}

/** See `Archive.addCheckpoint`. */
export function* checkpointSteps(
  run: string,
  make: Parameters<Archive['addCheckpoint']>[1],
): Steps<StoredCheckpoint | undefined> {
  const made = make(yield* contextFor(run))
  if (made === undefined) return undefined
  const { n, kind, seq } = made.checkpoint
  const { hash, signature, publicKey } = made
  yield insertStatement('checkpoints', {
    n,
    kind,
    run,
    seq,
    hash,
    signature,
    public_key: publicKey,
    text: made.text,
  })
  if (kind === 'removed') yield* remove(run)
  return made
}

function* contextFor(run: string): Steps<CheckpointContext> {
  const [last] = yield statement('select n, hash from checkpoints order by n desc limit 1')
  const head = yield* headOf(run)
  const before = yield statement('select text from checkpoints where run = ? order by n', run)
  return {
    n: last === undefined ? 1 : number(last, 'n') + 1,
    prev: last === undefined ? noHash : textColumn(last, 'hash'),
    ...(head && { head }),
    listing: yield* listingSteps(run),
    before: before.map((row) => parseStored<Checkpoint>('the audit log', textColumn(row, 'text'))),
  }
}

/** Deletes the run's events, and the blobs that no other run uses. */
function* remove(run: string): Steps<void> {
  const used = yield statement('select sha256 from uses where run = ?', run)
  yield statement('delete from events where run = ?', run)
  yield statement('delete from uses where run = ?', run)
  for (const row of used)
    yield statement(
      'delete from blobs where sha256 = ? and not exists (select 1 from uses where uses.sha256 = blobs.sha256)',
      textColumn(row, 'sha256'),
    )
}
