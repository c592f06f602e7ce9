import type { Archive, CheckpointContext } from '../record/archive.ts'
import { nextCheckpoint } from './seal.ts'
import type { SealKey } from './seal-key.ts'
import {
  activeHold,
  type Checkpoint,
  type RunRow,
  type StoredCheckpoint,
  StoreError,
} from '../record/store.ts'

/** The reason for a change of the record, and who asked for it. A signed checkpoint keeps both. */
export interface Justification {
  readonly reason: string
  readonly by: string
}

/** Protects a run from removal until it is released. Throws `StoreError`, also when the run is held already. */
export async function hold(
  archive: Archive,
  run: string,
  key: SealKey,
  why: Justification,
): Promise<StoredCheckpoint> {
  return addCheckpoint(archive, run, key, { ...why, kind: 'held' }, ({ head, before }) => {
    const current = activeHold(before)
    if (head === undefined) return `There is no run ${run} on record.`
    return current && `The run ${run} is held already: ${current.reason ?? ''}.`
  })
}

/** Ends a hold. Throws `StoreError`, also when the run is not held. */
export async function release(
  archive: Archive,
  run: string,
  key: SealKey,
  why: Justification,
): Promise<StoredCheckpoint> {
  return addCheckpoint(archive, run, key, { ...why, kind: 'released' }, ({ before }) =>
    activeHold(before) === undefined ? `The run ${run} is not held.` : undefined,
  )
}

/** Adds a checkpoint about a run, unless `refusal` returns a reason against it. */
async function addCheckpoint(
  archive: Archive,
  run: string,
  key: SealKey,
  purpose: Justification & Pick<Checkpoint, 'kind'>,
  refusal: (context: CheckpointContext) => string | undefined,
): Promise<StoredCheckpoint> {
  const made = await archive.addCheckpoint(run, (context) => {
    const message = refusal(context)
    if (message !== undefined) throw new StoreError(message)
    return nextCheckpoint(context, run, key, purpose)
  })
  if (made === undefined) throw new StoreError(`There is no run ${run} on record.`)
  return made
}

export interface RecordRemoval extends Justification {
  /** All runs that ended longer ago than this, or the runs with these keys. */
  readonly what: { readonly olderThanMs: number } | { readonly runs: readonly string[] }
  /** Removes nothing and returns what would be removed. */
  readonly dryRun: boolean
}

export interface Removed {
  readonly removed: readonly RunRow[]
  /** The requested runs that stay, with the reason. */
  readonly kept: readonly { readonly run: string; readonly workflow?: string; readonly why: string }[]
}

/**
 * Removes whole runs from the record, each with a signed checkpoint. Keeps runs that are held or have not ended. Throws
 * `StoreError`; the runs removed before the error stay removed.
 */
export async function removeRuns(archive: Archive, key: SealKey, removal: RecordRemoval): Promise<Removed> {
  const { reason, by, dryRun } = removal
  const removed: RunRow[] = []
  const kept: Removed['kept'][number][] = []
  for (const candidate of await candidates(archive, removal.what)) {
    if ('why' in candidate) {
      kept.push(candidate)
      continue
    }
    const { run, workflow } = candidate
    const why = reasonToKeep(candidate)
    if (why !== undefined) {
      kept.push({ run, workflow, why })
      continue
    }
    if (!dryRun)
      await addCheckpoint(archive, run, key, { reason, by, kind: 'removed' }, ({ head, before }) => {
        if (head === undefined) return `Somebody else has just removed the run ${run}.`
        return activeHold(before) && `Somebody has just put the run ${run} on hold.`
      })
    removed.push(candidate)
  }
  return { removed, kept }
}

function reasonToKeep({ ended, hold }: RunRow): string | undefined {
  if (hold !== undefined) return `It is held: ${hold}.`
  return ended === undefined ? 'It has not ended, or its end is not on record yet.' : undefined
}

type Candidate = RunRow | { readonly run: string; readonly why: string }

async function candidates(archive: Archive, what: RecordRemoval['what']): Promise<readonly Candidate[]> {
  if ('runs' in what)
    return Promise.all(
      [...new Set(what.runs)].map(async (run) => {
        const { runs } = await archive.runs({ run })
        return runs.find((row) => row.run === run) ?? { run, why: 'There is no such run on record.' }
      }),
    )
  const untilMs = Date.now() - what.olderThanMs
  const old: RunRow[] = []
  let after: string | undefined
  do {
    const page = await archive.runs({ untilMs, limit: 200, after })
    old.push(...page.runs.filter(({ ended }) => ended === undefined || ended.endedMs < untilMs))
    after = page.next
  } while (after !== undefined)
  return old
}
