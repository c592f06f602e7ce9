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

/** The reason for a change to the audit log and who requested it. Both are stored in a signed checkpoint. */
export interface Justification {
  readonly reason: string
  readonly by: string
}

/** Protects a run from removal until it is released. Throws `StoreError`, for example if the run is already on hold. */
export async function hold(archive: Archive, run: string, key: SealKey, why: Justification) {
  return addCheckpoint(archive, run, key, { ...why, kind: 'held' }, ({ head, before }) => {
    const current = activeHold(before)
    if (head === undefined) return `Run ${run} is not in the audit log.`
    return current && `Run ${run} is already on hold: ${current.reason ?? ''}.`
  })
}

/** Releases a hold. Throws `StoreError`, for example if the run is not on hold. */
export async function release(archive: Archive, run: string, key: SealKey, why: Justification) {
  return addCheckpoint(archive, run, key, { ...why, kind: 'released' }, ({ before }) =>
    activeHold(before) === undefined ? `Run ${run} is not on hold.` : undefined,
  )
}

/** Adds a checkpoint for a run, unless `refusal` returns an error message. */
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
  if (made === undefined) throw new StoreError(`Run ${run} is not in the audit log.`)
  return made
}

export interface RecordRemoval extends Justification {
  /** Either all runs that finished more than `olderThanMs` ago, or the runs with these keys. */
  readonly what: { readonly olderThanMs: number } | { readonly runs: readonly string[] }
  /** Removes nothing and returns what would be removed. */
  readonly dryRun: boolean
}

/**
 * Removes entire runs from the audit log, adding a signed checkpoint for each. Skips runs that are on hold or have not
 * finished. Throws `StoreError`; runs removed before the error are not restored.
 */
export async function removeRuns(archive: Archive, key: SealKey, removal: RecordRemoval) {
  const { reason, by, dryRun } = removal
  const removed: RunRow[] = []
  /** The selected runs that were not removed, and why. */
  const kept: { readonly run: string; readonly workflow?: string; readonly why: string }[] = []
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
        if (head === undefined) return `Run ${run} was just removed by someone else.`
        return activeHold(before) && `Run ${run} was just put on hold by someone else.`
      })
    removed.push(candidate)
  }
  return { removed, kept }
}

function reasonToKeep({ ended, hold }: RunRow): string | undefined {
  if (hold !== undefined) return `It is on hold: ${hold}.`
  return ended === undefined ? 'It has not finished, or its outcome is not in the audit log yet.' : undefined
}

type Candidate = RunRow | { readonly run: string; readonly why: string }

async function candidates(archive: Archive, what: RecordRemoval['what']): Promise<readonly Candidate[]> {
  if ('runs' in what)
    return Promise.all(
      [...new Set(what.runs)].map(async (run) => {
        const { runs } = await archive.runs({ run })
        return runs.find((row) => row.run === run) ?? { run, why: 'It is not in the audit log.' }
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
