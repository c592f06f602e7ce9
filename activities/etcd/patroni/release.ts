import { setTimeout as sleep } from 'node:timers/promises'
import { ActionError } from '../../common/failure.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import type { Keyspace } from '../client/keyspace.ts'
import { choosePrimary, positionsText } from './choose-primary.ts'
import { type Hold, isHeld, pauseWrite, releaseWrites } from './hold.ts'
import { type PatroniCluster, patroniName, type PatroniServer, primaryOf, readPatroni } from './state.ts'

interface Releasing {
  readonly context: Pick<ActionContext, 'signal' | 'progress'>
  readonly keyspace: Keyspace
  readonly hold: Hold
  /** Returns the servers that must report before one is promoted. */
  readonly expected: (cluster: PatroniCluster) => readonly string[]
  /** The server that an operator has chosen, or "". */
  readonly primary: string
}

/** The time for stopped servers to start, and then for a promotion. */
const patienceMs = 3 * 60_000
const pollMs = 500

/** Gives the leader lock to the right server and waits until it is the primary. `why` is set if there is no primary. */
export async function releaseHold(releasing: Releasing) {
  const { context, keyspace, hold } = releasing
  // An interrupted attempt may have left the cluster unpaused. This first change also ends a plan's preview.
  const first = await readAgain(releasing)
  if (isHeld(first)) await keyspace.write([pauseWrite(first, true)])
  const chosen = await awaitChoice(releasing)
  let { cluster } = chosen
  if ('why' in chosen) {
    if (!cluster.isPaused) await keyspace.write([pauseWrite(cluster, true)])
    return { cluster, why: `Nobody was promoted. ${chosen.why} ${positionsText(cluster.servers)}`.trim() }
  }
  const { server } = chosen
  if (server) await keyspace.write(releaseWrites(cluster, server, hold.wasPaused && server.isPrimary))
  context.progress({ text: `${patroniName(hold)}: waiting for the primary` })
  for (const endMs = Date.now() + patienceMs; Date.now() < endMs; await pause(releasing)) {
    cluster = await readAgain(releasing)
    if (primaryOf(cluster)?.timeline) return { cluster, why: '' }
  }
  return {
    cluster,
    why: "The leader lock was released, but no server has become the primary. See Patroni's log.",
  }
}

/** There is no `server` if an earlier attempt or an operator has already ended the hold. */
type Chosen = { readonly cluster: PatroniCluster } & (
  { readonly server?: PatroniServer } | { readonly why: string }
)

async function awaitChoice(releasing: Releasing): Promise<Chosen> {
  const { context, keyspace, hold, primary } = releasing
  const beganMs = Date.now()
  for (let last = { positions: '', sinceMs: beganMs }; ; await pause(releasing)) {
    const cluster = await readAgain(releasing)
    const { servers, ttl, loopSeconds } = cluster
    if (!isHeld(cluster)) return { cluster }
    const named = servers.find(({ name }) => name === primary)
    if (named) return { cluster, server: named }
    const [expected, positions] = [releasing.expected(cluster), positionsText(servers)]
    if (positions !== last.positions) last = { positions, sinceMs: Date.now() }
    const choice = choosePrimary(expected, servers)
    const waitedMs = Date.now() - beganMs
    // Within one TTL, a server that the backup does not know has registered too, and no server trusts an old lock.
    const isComplete = waitedMs > ttl * 1000
    // A server reports once per loop, and its position rises for as long as it replays its WAL.
    const isSteady = Date.now() - last.sinceMs > (loopSeconds + 2) * 1000
    const isDue = choice.is === 'running' || (isComplete && isSteady && !hold.wasPaused)
    if ('server' in choice && isDue) return { cluster, server: choice.server }
    if (isComplete && hold.wasPaused)
      return { cluster, why: 'The cluster was already paused in the restored data.' }
    const why = 'why' in choice ? choice.why : 'The WAL positions have not settled.'
    const mayChange = choice.is === 'stopped' || choice.is === 'promotable'
    if (waitedMs > ttl * 1000 + (mayChange ? patienceMs : ttl * 1000)) return { cluster, why }
    // A paused Patroni does not start PostgreSQL. Under the hold, it starts as a replica that follows nobody.
    if (choice.is === 'stopped' && cluster.isPaused && !hold.wasPaused)
      await keyspace.write([pauseWrite(cluster, false)])
    context.progress({ text: `${patroniName(hold)}: waiting for the servers to report. ${positions}`.trim() })
  }
}

const pause = ({ context: { signal } }: Releasing) => sleep(pollMs, undefined, { signal })

async function readAgain({ keyspace, hold }: Releasing): Promise<PatroniCluster> {
  const cluster = await readPatroni(keyspace, hold.prefix, (await keyspace.now()).revision)
  if (cluster) return cluster
  throw new ActionError(`The keys of Patroni cluster ${patroniName(hold)} have been deleted.`)
}
