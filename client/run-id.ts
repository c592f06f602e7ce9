import { createHash } from 'node:crypto'
import { runIdFrom } from '../dsl/program/run-id.ts'
import { listed } from '../dsl/util/near.ts'
import { NoSuchRun, Rejected } from './errors.ts'

/** Derives the ID from a key, so that a repeated request starts only one run. */
export const runIdOf = (runbook: string, cluster: string | undefined, key: string): string =>
  runIdFrom(runbook, cluster, createHash('sha256').update(key).digest().subarray(0, 8))

/**
 * Finds a run by its ID or a unique part of it. Open runs take precedence over closed ones. Without `text`, returns the only open
 * run. Throws `Rejected` with the candidates when the run is not unique.
 */
export function pickRun(text: string | undefined, runs: readonly Candidate[]): string {
  const open = runs.filter(({ open }) => open)
  if (text === undefined) return only(open, 'There is no open run. Name one from the list of `quorate runs`.')
  if (runs.some(({ id }) => id === text)) return text
  const matching = runs.filter(({ id }) => id.includes(text))
  const openMatching = matching.filter(({ open }) => open)
  const none = `There is no run "${text}". See \`quorate runs\`.`
  return only(openMatching.length > 0 ? openMatching : matching, none)
}

export interface Candidate {
  readonly id: string
  readonly open: boolean
}

function only(candidates: readonly Candidate[], none: string): string {
  const [first, ...others] = candidates
  if (first === undefined) throw new NoSuchRun(none)
  if (others.length === 0) return first.id
  const names = candidates.map(({ id }) => id)
  throw new Rejected(`Several runs match: ${listed(names, 8)}. Name one of them.`)
}
