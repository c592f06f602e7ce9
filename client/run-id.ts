import { createHash } from 'node:crypto'
import { runIdFrom } from '../dsl/program/run-id.ts'
import { listed } from '../dsl/util/near.ts'
import { NoSuchRun, Rejected } from './errors.ts'

/** Derives the ID from a key, so that a repeated request starts only one run. */
export const runIdOf = (runbook: string, cluster: string | undefined, key: string): string =>
  runIdFrom(runbook, cluster, createHash('sha256').update(key).digest().subarray(0, 8))

/**
 * Finds a run by its ID or a unique part of it. Active runs take precedence over finished ones. Without `text`, returns
 * the only active run. Throws `Rejected`, listing the candidates, if several runs match.
 */
export function pickRun(text: string | undefined, runs: readonly Candidate[]): string {
  const open = runs.filter(({ open }) => open)
  if (text === undefined)
    return only(open, 'No run is active. Specify one of the runs listed by `quorate runs`.')
  if (runs.some(({ id }) => id === text)) return text
  const matching = runs.filter(({ id }) => id.includes(text))
  const openMatching = matching.filter(({ open }) => open)
  const none = `Run "${text}" not found. See \`quorate runs\`.`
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
  throw new Rejected(`Several runs match: ${listed(names, 8)}. Specify one of them.`)
}
