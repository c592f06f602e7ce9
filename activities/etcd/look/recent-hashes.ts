import type { ActionContext } from '../../action/action.ts'
import { compareHashes, type HashVerdict, type Holder } from '../client/compare-hashes.ts'

export interface Voter extends Holder {
  readonly id: string
}

interface Comparison {
  /** The run and the voters that the result is valid for. */
  readonly scope: string
  readonly held: HashVerdict
  readonly expiresMs: number
}

/** The last comparison of each cluster, if it found the same data on all voters. */
const cache = new Map<string, Comparison>()

/**
 * Compares the voters' hashes now. A member accepts no writes while it reads its store, so the result "same" stays valid
 * for twenty times as long as the comparison took. Any other result ends the validity of an earlier one.
 */
export async function freshHashes(
  context: ActionContext,
  cluster: string,
  voters: readonly Voter[],
): Promise<HashVerdict> {
  const startMs = performance.now()
  const held = await compareHashes(context.cluster(cluster), voters, { signal: context.signal })
  const nowMs = performance.now()
  const key = keyOf(context, cluster)
  if (held.outcome === 'same')
    cache.set(key, { scope: scopeOf(context, voters), held, expiresMs: nowMs + 20 * (nowMs - startMs) })
  else cache.delete(key)
  return held
}

/** Returns this run's last comparison of the same voters while it is valid. Otherwise compares them now. */
export async function recentHashes(
  context: ActionContext,
  cluster: string,
  voters: readonly Voter[],
): Promise<HashVerdict> {
  const last = cache.get(keyOf(context, cluster))
  if (last?.scope === scopeOf(context, voters) && performance.now() < last.expiresMs) return last.held
  return freshHashes(context, cluster, voters)
}

const keyOf = ({ inventory }: ActionContext, cluster: string): string => `${inventory.file}\0${cluster}`

const scopeOf = ({ run }: ActionContext, voters: readonly Voter[]): string =>
  [run.key, ...voters.map(({ member, host, id }) => `${member} ${host} ${id}`).toSorted()].join('\n')
