import { closeAfter } from '../../dsl/util/attempt.ts'
import type { Anchor } from './anchor-line.ts'
import type { RawRecord } from '../record/archive.ts'
import type { StoredListing } from '../record/listing.ts'
import { sha256 } from '../record/chain.ts'
import { incompleteText } from './missing-steps.ts'
import { fingerprint } from './seal-key.ts'
import { blobContent } from '../record/sql-store.ts'
import { activeHold, type Checkpoint, type VerificationFinding, type Verification } from '../record/store.ts'
import { checkAnchors, type FindingLists } from './verify-anchors.ts'
import { createCheckpointReader, type KnownCheckpoint } from './verify-checkpoints.ts'
import { type BlobChecks, checkRun, type RunCheck } from './verify-run.ts'

export interface VerifyOptions {
  /** The trusted public keys (PEM-encoded SPKI). If set, a seal by any other key is tampering. */
  readonly trusted?: readonly string[]
  /** Without `trusted`: whether the installation has a key file with this fingerprint. */
  readonly isInstalled?: (fingerprint: string) => boolean
  /** Copies of checkpoints stored outside the audit log. */
  readonly anchors?: readonly Anchor[]
  /** Receives the number of runs that have a checkpoint, and returns a function to call after each. */
  readonly progress?: (runs: number) => () => void
}

/**
 * Checks whether an audit log has been tampered with, and reports the first error in each run. Concurrent writes are
 * safe. Memory use grows with the number of checkpoints and blobs, not with the number of events. Throws `StoreError`
 * if the audit log cannot be read.
 */
export async function verify(record: RawRecord, options: VerifyOptions = {}): Promise<Verification> {
  const snapshot = await record.snapshot?.()
  if (snapshot === undefined) return verifySnapshot(record, options)
  return closeAfter(snapshot, () => verifySnapshot(snapshot, options))
}

async function verifySnapshot(record: RawRecord, options: VerifyOptions): Promise<Verification> {
  const findings: FindingLists = { wrong: [], notes: [] }
  const { wrong, notes } = findings
  const known = await readCheckpoints(record, wrong)
  const signers = checkSigners(known, options, findings)
  const anchored = checkAnchors(known, options.anchors ?? [], record.run, findings)
  const lost = lostCheckpoints(known, wrong).at(-1)
  const byRun = new Map<string, Checkpoint[]>()
  for (const { checkpoint } of known)
    byRun.set(checkpoint.run, [...(byRun.get(checkpoint.run) ?? []), checkpoint])
  for (const checkpoints of byRun.values()) wrong.push(...removedWhileHeld(checkpoints))
  const blobs = await checkBlobs(record)
  const listings = await record.listings?.()
  const workflows = new Map(known.map(({ checkpoint }) => [checkpoint.run, checkpoint.workflow]))
  let events = 0
  const check = async (run: string, checkpoints: readonly Checkpoint[]): Promise<void> => {
    const found = await checkRun(record, run, checkpoints, blobs)
    events += found.events
    const workflow = found.workflow ?? found.wrong?.workflow ?? listings?.get(run)?.workflow
    if (workflow !== undefined && !workflows.has(run)) workflows.set(run, workflow)
    if (found.wrong === undefined) {
      const own = notesOn(run, found, checkpoints)
      const unsealed = lostSeal(own, lost)
      notes.push(...(unsealed.length > 0 ? [] : own))
      wrong.push(...unsealed)
      if (listings) wrong.push(...damagedIndex(lastSeal(checkpoints), found.events, listings))
    } else wrong.push(found.wrong)
    if (found.incomplete)
      notes.push({
        run,
        workflow: found.workflow,
        incomplete: true,
        message: incompleteText(found.incomplete),
      })
  }
  const count = options.progress?.(byRun.size)
  for (const [run, checkpoints] of byRun) {
    await check(run, checkpoints)
    count?.()
  }
  for await (const run of record.keys()) if (!byRun.has(run)) await check(run, [])
  for (const [digest, valid] of blobs)
    if (!valid) wrong.push({ message: `The blob ${digest} does not match its digest.` })
  const ok = wrong.length === 0 && signers.every(({ trusted }) => trusted)
  // An event can claim any ID, so the one that a checkpoint signs comes first.
  const named = wrong.map((one) =>
    one.run === undefined
      ? one
      : Object.assign({}, one, { workflow: workflows.get(one.run) ?? one.workflow }),
  )
  return { ok, events, checkpoints: known.length, signers, anchored, wrong: named, notes }
}

/** Returns the checkpoints that are missing or invalid, in order, each with a time before which it was written. */
export function lostCheckpoints(known: readonly KnownCheckpoint[], wrong: readonly VerificationFinding[]) {
  const numbers = new Set(known.map(({ checkpoint }) => checkpoint.n))
  return wrong
    .flatMap(({ checkpoint: n = 0, run }) => {
      if (numbers.has(n)) return []
      const next = known.find(({ checkpoint }) => checkpoint.n > n)
      return { n, run, untilMs: next ? Date.parse(next.checkpoint.at) : Infinity }
    })
    .toSorted((a, b) => a.n - b.n)
}

/** A finished run without a seal is not just waiting for one if a checkpoint is lost. `notes` are those on the run. */
export const lostSeal = (
  notes: readonly VerificationFinding[],
  lost: { readonly n: number } | undefined,
): VerificationFinding[] =>
  notes.flatMap(({ unsealed, run = '', workflow }) =>
    lost && unsealed === 'finished'
      ? {
          run,
          workflow,
          message: `The run has finished but has no seal, and checkpoint ${lost.n} is missing or invalid.`,
        }
      : [],
  )

const lastSeal = (checkpoints: readonly Checkpoint[]) => checkpoints.findLast(({ kind }) => kind === 'sealed')

/** Checks that lists can find a run whose `events` are intact. */
export function damagedIndex(
  seal: Checkpoint | undefined,
  events: number,
  listings: ReadonlyMap<string, StoredListing>,
): VerificationFinding[] {
  if (seal?.listing === undefined || seal.seq !== events) return []
  const { n, run, workflow, listing } = seal
  const message = `The indexes do not have the run as checkpoint ${n} signed it, so lists can miss it.`
  return listings.get(run)?.digest === listing.digest ? [] : [{ run, workflow, message }]
}

/** Returns the valid checkpoints and adds a finding to `wrong` for each invalid one. */
async function readCheckpoints(record: RawRecord, wrong: VerificationFinding[]): Promise<KnownCheckpoint[]> {
  const readNext = createCheckpointReader(record.run === undefined, wrong)
  const known: KnownCheckpoint[] = []
  for await (const row of record.checkpointRows()) {
    const read = readNext(row)
    if (read) known.push(read)
  }
  return known
}

/** Returns the keys of the checkpoints, and adds a finding for each that is not trusted. */
export function checkSigners(
  known: readonly KnownCheckpoint[],
  options: VerifyOptions,
  findings: FindingLists,
) {
  const { trusted, isInstalled } = options
  const accepted = new Set(trusted?.map((key) => fingerprint(key)))
  const first = new Map<string, KnownCheckpoint>()
  for (const one of known) if (!first.has(one.fingerprint)) first.set(one.fingerprint, one)
  for (const [key, { checkpoint }] of first) {
    if (trusted === undefined && isInstalled?.(key)) accepted.add(key)
    if (accepted.has(key)) continue
    const { n, run, workflow } = checkpoint
    const signed = `Checkpoint ${n} is signed with the key ${key}`
    if (trusted === undefined)
      findings.notes.push({
        checkpoint: n,
        message: `${signed}, which is known only from the audit log. Anyone who can write to the log could have rewritten it with such a key.`,
      })
    else findings.wrong.push({ checkpoint: n, run, workflow, message: `${signed}, which is not trusted.` })
  }
  return [...first.keys()].map((key) => ({ fingerprint: key, trusted: accepted.has(key) }))
}

function removedWhileHeld(checkpoints: readonly Checkpoint[]): VerificationFinding[] {
  return checkpoints.flatMap(({ kind, n, run, workflow }, index) => {
    const hold = kind === 'removed' ? activeHold(checkpoints.slice(0, index)) : undefined
    if (hold === undefined) return []
    const message = `Checkpoint ${n} removed the run although checkpoint ${hold.n} had put it on hold.`
    return [{ checkpoint: n, run, workflow, message }]
  })
}

async function checkBlobs(record: RawRecord): Promise<BlobChecks> {
  const valid = new Map<string, boolean>()
  for await (const row of record.blobRows()) {
    const { gzip } = row
    const digest = String(row['sha256'])
    const content = gzip === 0 || gzip === 1 ? blobContent(row) : undefined
    // Reject a digest that appears twice in a bundle, because another reader might use the other copy.
    valid.set(digest, content !== undefined && sha256(content) === digest && !valid.has(digest))
  }
  return valid
}

function notesOn(
  run: string,
  { events, ended, workflow }: RunCheck,
  checkpoints: readonly Checkpoint[],
): VerificationFinding[] {
  const removed = checkpoints.find(({ kind }) => kind === 'removed')
  if (removed !== undefined) {
    const { workflow, n, at, by = 'an unknown user', reason = 'no reason given' } = removed
    const message = `The run was removed on ${at.slice(0, 10)} by ${by}: ${reason}.`
    return [{ run, workflow, checkpoint: n, message }]
  }
  const sealed = lastSeal(checkpoints)?.seq ?? 0
  if (sealed >= events) return []
  const message =
    sealed > 0
      ? `Events ${sealed + 1} and later were added after the run was sealed and are not sealed yet.`
      : ended
        ? 'The run has finished but is not sealed yet. Until it is, missing events at the end cannot be detected.'
        : 'The run has not finished and is not sealed yet.'
  return [
    {
      run,
      workflow,
      seq: sealed + 1,
      unsealed: sealed > 0 ? 'late' : ended ? 'finished' : 'active',
      message,
    },
  ]
}
