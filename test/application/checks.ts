import type { ApplicationHistory, LockHold, RegisterOperation, WatchEntry } from './history.ts'

/** Returns everything in a history that breaks a guarantee. These guarantees also hold across a restore. */
export const violationsIn = ({ operations, holds, watches }: ApplicationHistory) => ({
  overlappingHolds: overlappingHolds(holds),
  staleResponses: staleResponses(operations),
  watchJumps: watches.flatMap(watchJumps),
  unseenWrites: watches.flatMap((entries) => unseenWrites(entries, operations)),
})

export const noViolations = { overlappingHolds: [], staleResponses: [], watchJumps: [], unseenWrites: [] }

/** Returns how often each watcher was told to start again. */
export const watchRestarts = ({ watches }: ApplicationHistory): number[] =>
  watches.map((entries) => entries.filter(({ kind }) => kind === 'read').length - 1)

const overlappingHolds = (holds: readonly LockHold[]) =>
  holds.flatMap((one) =>
    holds
      .filter(
        (other) => one.contender < other.contender && one.fromMs < other.toMs && other.fromMs < one.toMs,
      )
      .map((other) => [one, other]),
  )

/** Returns the responses with a lower revision than one that had arrived before their request was sent. */
const staleResponses = (operations: readonly RegisterOperation[]) =>
  operations.filter(
    ({ sentMs, response }) =>
      response &&
      operations.some(
        ({ response: other }) => other && other.atMs < sentMs && other.revision > response.revision,
      ),
  )

/** Returns the changes that do not directly follow the watcher's previous revision. */
const watchJumps = (entries: readonly WatchEntry[]) =>
  entries.filter(({ kind, revision }, at) => kind === 'change' && entries[at - 1]?.revision !== revision - 1)

/**
 * Returns the acknowledged writes that a watcher neither saw nor passed by starting again. If a restore reuses revisions,
 * a watcher misses writes without any jump.
 */
function unseenWrites(entries: readonly WatchEntry[], operations: readonly RegisterOperation[]) {
  const seen = new Set(entries.flatMap((entry) => (entry.kind === 'change' ? entry.values : [])))
  const reads = entries.filter((entry) => entry.kind === 'read')
  return operations.filter(
    ({ value, sentMs, response }) =>
      response?.wrote &&
      !seen.has(value) &&
      !reads.some(({ atMs, revision }) => atMs > sentMs && revision >= response.revision),
  )
}
