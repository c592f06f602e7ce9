/**
 * The defects of the recovery's design that the simulator finds and that are not fixed yet. A failure counts for the
 * first entry that matches its signature. The patterns are wide, so among the fixed seeds only the listed ones count.
 */

export interface KnownDefect {
  readonly says: string
  readonly failures: RegExp
  /** All fixed seeds that show it. If there is none, a later one. */
  readonly seeds: readonly number[]
}

/** The failures of a recovery's question, result or advice, in a story with one of these circumstances. */
const ofRecovery = (circumstances: string): RegExp =>
  new RegExp(
    `(etcd-recover|etcd-restore-|etcd-force-stop|: quorum-|in quorum-|^needless-loss|^dead-end: writes-lost).*, (${circumstances})$`,
  )

export const knownDefects: readonly KnownDefect[] = []

/** `npm test` plays the seeds up to this one. */
export const lastFixedSeed = 1000

/** Later seeds that found a defect which is now fixed. `npm test` plays them too. */
export const seedsOfFixes = [
  1851, 3974, 4759, 4826, 4936, 5228, 6689, 7043, 7681, 8514, 10340, 11876, 16345, 19528, 19995, 27835, 30936,
  35572, 59292, 65427,
]

export function knownDefectOf(signature: string, seed: number): KnownDefect | undefined {
  const defect = knownDefects.find(({ failures }) => failures.test(signature))
  return seed > lastFixedSeed || defect?.seeds.includes(seed) ? defect : undefined
}
