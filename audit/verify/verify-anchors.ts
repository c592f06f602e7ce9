import type { Anchor } from './anchor-line.ts'
import type { VerificationFinding } from '../record/store.ts'
import type { KnownCheckpoint } from './verify-checkpoints.ts'

/** The lists to which a check adds its errors and remarks. */
export type FindingLists = Readonly<Record<'wrong' | 'notes', VerificationFinding[]>>

/**
 * Compares the checkpoints with their anchors and returns the number of anchors compared. `only` is the run that the
 * checkpoints belong to, or undefined when a whole store is verified.
 */
export function checkAnchors(
  known: readonly KnownCheckpoint[],
  anchors: readonly Anchor[],
  only: string | undefined,
  { wrong, notes }: FindingLists,
): number {
  const byNumber = new Map(known.map((one) => [one.checkpoint.n, one]))
  const relevant = anchors
    .filter(({ n, run }) => only === undefined || run === only || byNumber.has(n))
    .toSorted((a, b) => a.n - b.n)
  for (const anchor of relevant) {
    const message = difference(anchor, byNumber.get(anchor.n))
    if (message !== undefined) wrong.push({ checkpoint: anchor.n, run: anchor.run, message })
  }
  const anchored = new Set(relevant.map(({ n }) => n))
  const missing = known.filter(({ checkpoint }) => !anchored.has(checkpoint.n))
  const [first] = missing
  if (anchors.length > 0 && first !== undefined)
    notes.push({
      checkpoint: first.checkpoint.n,
      message: `${missing.length} of ${known.length} checkpoints have no matching anchor. The first is checkpoint ${first.checkpoint.n}.`,
    })
  return relevant.length
}

function difference(anchor: Anchor, found: KnownCheckpoint | undefined): string | undefined {
  const { n, run, seq, hash, key } = anchor
  if (found === undefined)
    return `Checkpoint ${n} of run ${run} (events up to ${seq}) has an anchor but is missing from the audit log: the log was truncated.`
  if (found.hash !== hash)
    return `Checkpoint ${n} has the hash ${found.hash}, but its anchor has ${hash}: the audit log was rewritten.`
  if (found.fingerprint !== key)
    return `Checkpoint ${n} is signed with the key ${found.fingerprint}, but its anchor specifies the key ${key}.`
  return undefined
}
