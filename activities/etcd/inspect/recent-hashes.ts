import type { ActionContext } from '../../engine/action/action.ts'
import { compareHashes, type HashVerdict, type Holder } from '../client/compare-hashes.ts'

export interface Voter extends Holder {
  readonly id: string
}

interface Comparison {
  /** The run, the voters and their databases that the result is valid for. */
  readonly scope: string
  /** The step that compared. */
  readonly step: string
  readonly held: HashVerdict
  readonly expiresMs: number
}

/** The last comparison of each cluster, if it found no wrong data. */
const cache = new Map<string, Comparison>()

/** The earlier comparisons that may be reused: none, those of this step (a gate), or all of this run. */
export type Reuse = 'none' | 'step' | 'run'

/**
 * Compares the voters' hashes. A member accepts no writes while it reads its store, so a good result stays valid for twenty
 * times as long as the comparison took, unless a voter restarts, is defragmented or receives a snapshot. Any other result
 * ends the validity of an earlier one.
 */
export async function readHashes(
  context: ActionContext,
  cluster: string,
  voters: readonly Voter[],
  reuse: Reuse,
): Promise<HashVerdict> {
  const { step, signal } = context
  // The scope is from before the comparison, so that a restart during it is noticed too.
  const [key, scope] = [keyOf(context, cluster), await scopeOf(context, cluster, voters)]
  const last = cache.get(key)
  const startMs = performance.now()
  const isValid = last !== undefined && last.scope === scope && startMs < last.expiresMs
  if (isValid && (reuse === 'run' || (reuse === 'step' && last.step === step))) return last.held
  const held = await compareHashes(context.cluster(cluster), voters, { signal })
  const nowMs = performance.now()
  if ((held.outcome === 'same' || held.outcome === 'versions') && scope !== undefined)
    cache.set(key, { scope, step, held, expiresMs: nowMs + 20 * (nowMs - startMs) })
  else cache.delete(key)
  return held
}

const keyOf = ({ inventory }: ActionContext, cluster: string): string => `${inventory.file}\0${cluster}`

/** Returns `undefined` if a voter does not show its metrics. A restart could then go unnoticed. */
async function scopeOf(
  context: ActionContext,
  cluster: string,
  voters: readonly Voter[],
): Promise<string | undefined> {
  const etcd = context.cluster(cluster)
  const lines = await Promise.all(
    voters.map(async ({ member, host, id }) => {
      const url = `${etcd.endpoint(host).url}/metrics`
      const marks = await etcd.get(host, url, { signal: context.signal }).then(marksIn, () => undefined)
      return marks && `${member} ${host} ${id} ${marks}`
    }),
  )
  const known = lines.filter((line) => line !== undefined)
  return known.length < voters.length ? undefined : [context.run.key, ...known.toSorted()].join('\n')
}

/**
 * Returns the metrics that change when a member opens its database anew, whoever caused that. A restore needs a restart.
 * Source: etcd 3.5 to 3.7, metrics.go of the packages backend and rafthttp.
 */
function marksIn(metrics: string): string | undefined {
  const lines = metrics.match(
    /^(?:process_start_time_seconds|etcd_disk_backend_defrag_duration_seconds_count|etcd_network_snapshot_receive_success)\b.*/gm,
  )
  return lines?.some((line) => line.startsWith('process_start')) ? lines.join(' ') : undefined
}
