import { createHash, randomInt } from 'node:crypto'
import { listed } from '../dsl/util/near.ts'
import { Rejected } from './errors.ts'

/** Creates a readable ID such as `etcd-migrate-node-demo-kfwtz`. */
export function newRunId(runbook: string, cluster: string | undefined): string {
  const letters = Array.from({ length: 5 }, () => LETTERS[randomInt(LETTERS.length)]).join('')
  return named(runbook, cluster, letters)
}

/** Derives the ID from a key, so that a repeated request starts only one run. */
export function runIdOf(runbook: string, cluster: string | undefined, key: string): string {
  const digits = createHash('sha256').update(key).digest().subarray(0, 8)
  return named(runbook, cluster, Array.from(digits, (digit) => LETTERS[digit % LETTERS.length]).join(''))
}

const named = (runbook: string, cluster: string | undefined, letters: string): string =>
  [runbook, ...(cluster === undefined ? [] : [cluster]), letters].join('-')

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

/** No vowels, so that no words appear, and no letters that look alike. */
const LETTERS = 'bcdfghjkmnpqrstvwxz'

function only(candidates: readonly Candidate[], none: string): string {
  const [first, ...others] = candidates
  if (first === undefined) throw new Rejected(none)
  if (others.length === 0) return first.id
  const names = candidates.map(({ id }) => id)
  throw new Rejected(`Several runs match: ${listed(names, 8)}. Name one of them.`)
}
