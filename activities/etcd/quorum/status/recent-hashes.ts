import type { ActionContext } from '../../../engine/action/action.ts'
import { compareHashes, type HashVerdict, type Holder } from '../../access/client/compare-hashes.ts'
import { readMetricsPage } from './metrics.ts'

export interface Voter extends Holder {
  readonly id: string
}

interface Comparison {
  /** Identifies the run, voting members and databases that the result is valid for. */
  readonly scope: string
  /** The step that ran the comparison. */
  readonly step: string
  readonly held: HashVerdict
  readonly expiresMs: number
}

/** The last comparison for each cluster. Stored only if the comparison found no incorrect data. */
const cache = new Map<string, Comparison>()

/** Which earlier comparisons can be reused: none, those from this step (a gate), or any from this run. */
export type Reuse = 'none' | 'step' | 'run'

/**
 * Compares the voting members' hashes. A member blocks writes while it reads its store, so a result that shows no
 * incorrect data is cached for 20 times as long as the comparison took. The cache is invalidated by any other result,
 * or when a voting member restarts, is defragmented or receives a snapshot.
 */
export async function readHashes(
  context: ActionContext,
  cluster: string,
  voters: readonly Voter[],
  reuse: Reuse,
): Promise<HashVerdict> {
  const { step, signal } = context
  // Read the scope first, so that a restart during the comparison is also detected.
  const scope = await scopeOf(context, cluster, voters)
  const key = `${context.inventory.file}\0${cluster}`
  const last = cache.get(key)
  const startMs = performance.now()
  const isValid = last !== undefined && last.scope === scope && startMs < last.expiresMs
  if (isValid && (reuse === 'run' || (reuse === 'step' && last.step === step))) return last.held
  const onMember = (member: string, done: number) =>
    context.progress({ text: `hashing the keys of ${member}`, done, total: voters.length, unit: 'members' })
  const held = await compareHashes(context.cluster(cluster), voters, { signal, onMember })
  context.progress({ text: '' })
  const nowMs = performance.now()
  if ((held.outcome === 'same' || held.outcome === 'versions') && scope !== undefined)
    cache.set(key, { scope, step, held, expiresMs: nowMs + 20 * (nowMs - startMs) })
  else cache.delete(key)
  return held
}

/**
 * Computes the cache scope. Returns `undefined` if a voting member exposes no metrics, since a restart could go
 * unnoticed.
 */
async function scopeOf(context: ActionContext, cluster: string, voters: readonly Voter[]) {
  const lines = await Promise.all(
    voters.map(async ({ member, host, id }) => {
      const marks = marksIn(await readMetricsPage(context, cluster, host))
      return marks && `${member} ${host} ${id} ${marks}`
    }),
  )
  const known = lines.filter((line) => line !== undefined)
  return known.length < voters.length ? undefined : [context.run.key, ...known.toSorted()].join('\n')
}

/**
 * Returns the metrics that change whenever a member reopens its database, whatever the cause. A restore implies a
 * restart.
 * Source: etcd 3.5 to 3.7, metrics.go of the packages backend and rafthttp.
 */
function marksIn(metrics: string): string | undefined {
  const lines = metrics.match(
    /^(?:process_start_time_seconds|etcd_disk_backend_defrag_duration_seconds_count|etcd_network_snapshot_receive_success)\b.*/gm,
  )
  return lines?.some((line) => line.startsWith('process_start')) ? lines.join(' ') : undefined
}
