import { setTimeout as sleep } from 'node:timers/promises'
import { ActionError } from '../../../common/failure.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { type Keyspace, noLease } from '../../access/client/keyspace.ts'
import { choosePrimary, judgeAnswers, positionsText } from './choose-primary.ts'
import {
  type Hold,
  isFrozen,
  isHeld,
  keyWrite,
  noteWrite,
  pauseWrites,
  releaseWrites,
  renewalWrites,
  thawWrites,
} from './hold.ts'
import type { PatroniAnswer } from './rest-api.ts'
import { type PatroniCluster, patroniName, type PatroniServer, primaryOf, readPatroni } from './state.ts'

/** Sources of information about the servers of a cluster on hold, other than its keys in etcd. */
export interface Witnesses {
  /** Returns the servers that must report before one is promoted. */
  readonly expected: (servers: readonly PatroniServer[]) => readonly string[]
  /** Asks the servers' REST APIs. */
  readonly ask: () => Promise<readonly PatroniAnswer[]>
  /** Returns the reason to doubt the configuration that this server would publish, or "". */
  readonly doubt: (cluster: PatroniCluster, server: PatroniServer) => Promise<string>
}

interface Releasing extends Witnesses {
  readonly context: Pick<ActionContext, 'signal' | 'progress'>
  readonly keyspace: Keyspace
  readonly hold: Hold
  /** The server that an operator has chosen, or "". */
  readonly primary: string
}

/** The time for stopped servers to start, and then for a promotion. */
const patienceMs = 3 * 60_000
const pollMs = 500

/** Gives the leader lock to the right server and waits until it is the primary. `why` is set if there is no primary. */
export async function releaseHold(releasing: Releasing) {
  const { keyspace } = releasing
  // An interrupted attempt may have offered the lock. This first change also ends a plan's preview.
  await renew(releasing)
  const chosen = (await awaitAnswers(releasing)) ?? (await awaitChoice(releasing))
  const cluster = await readAgain(releasing)
  if (isHeld(cluster) && chosen !== 'ended') {
    if ('why' in chosen) {
      await renew(releasing)
      const why = `Nobody was promoted. ${chosen.why} ${positionsText(chosen.servers)}`.trim()
      return { cluster: await readAgain(releasing), why }
    }
    await keyspace.write(releaseWrites(cluster, chosen.server))
  }
  return awaitPrimary(releasing)
}

async function renew(releasing: Releasing): Promise<void> {
  const { keyspace } = releasing
  const cluster = await readAgain(releasing)
  if (!isHeld(cluster)) return
  const isTaken = (await keyspace.write(renewalWrites(cluster))).at(-1) === false
  if (isTaken) await keyspace.write([keyWrite(cluster, 'failover')])
}

/** It is `ended` if an earlier attempt or an operator has already ended the hold. */
type Chosen =
  | 'ended'
  | { readonly server: PatroniServer }
  | { readonly why: string; readonly servers: readonly PatroniServer[] }

/** Looks for a primary that is still running while the hold is frozen. If there is none, lets the servers register. */
async function awaitAnswers(releasing: Releasing): Promise<Chosen | undefined> {
  const { context, keyspace, hold, primary } = releasing
  for (const beganMs = Date.now(); ; await pause(releasing)) {
    const cluster = await readAgain(releasing)
    if (!isFrozen(cluster)) return undefined
    const answers = isHeld(cluster) ? await releasing.ask() : []
    // Within one TTL, a primary has noticed the outage, and has either entered failsafe mode or stepped down.
    const isLate = Date.now() - beganMs > cluster.ttl * 1000
    const servers = answers.filter(({ isCutOff }) => isCutOff || !isLate)
    const named = servers.find(({ name }) => name === primary)
    const choice = named
      ? ({ is: 'running', server: named } as const)
      : judgeAnswers(releasing.expected(servers), servers)
    if (choice === undefined) {
      const replicated = servers.flatMap(({ name, hasReplicated }) => (hasReplicated ? name : []))
      await keyspace.write([noteWrite({ ...hold, replicated }), ...thawWrites(cluster)])
      return undefined
    }
    if ('server' in choice) {
      // Replicas follow the address in the leader's key, and a primary picks its synchronous standbys among the members.
      const lease = await keyspace.grantLease(Math.ceil(cluster.ttl))
      const members = servers
        .filter(({ databaseUrl }) => databaseUrl !== '')
        .map(({ name, member }) => ({ ...keyWrite(hold, `members/${name}`, JSON.stringify(member)), lease }))
      await keyspace.write(members)
      return { server: choice.server }
    }
    if (isLate) return { why: choice.why, servers }
    context.progress({ text: `${patroniName(hold)}: checking the primary that is still running` })
  }
}

async function awaitChoice(releasing: Releasing): Promise<Chosen> {
  const { context, keyspace, hold, primary } = releasing
  const beganMs = Date.now()
  for (let last = { positions: '', sinceMs: beganMs }; ; await pause(releasing)) {
    const cluster = await readAgain(releasing)
    const { servers, ttl, loopSeconds } = cluster
    if (!isHeld(cluster)) return 'ended'
    const named = servers.find(({ name }) => name === primary)
    if (named) return { server: named }
    const positions = positionsText(servers)
    if (positions !== last.positions) last = { positions, sinceMs: Date.now() }
    const choice = choosePrimary(releasing.expected(servers), servers)
    const waitedMs = Date.now() - beganMs
    // Within one TTL, a server that the backup does not know has registered too, and no server trusts an old lock.
    const isComplete = waitedMs > ttl * 1000
    // A server reports once per loop, and its position rises for as long as it replays its WAL.
    const isSteady = Date.now() - last.sinceMs > (loopSeconds + 2) * 1000
    const wasPaused = hold.wasPaused ?? cluster.isPaused
    if ('server' in choice) {
      const { server } = choice
      // Only a paused primary has clients that wait. Any other is about to step down, or is a standby leader.
      const isRunningDue = isComplete || (server.isPaused && !server.isStandbyLeader)
      if (choice.is === 'running' ? isRunningDue : isComplete && isSteady && !wasPaused) {
        const why = await releasing.doubt(cluster, server)
        return why === '' ? { server } : { why, servers }
      }
    }
    if (isComplete && wasPaused) return { why: 'The cluster is paused.', servers }
    const why = 'why' in choice ? choice.why : 'The WAL positions have not settled.'
    const mayChange = choice.is === 'stopped' || choice.is === 'promotable'
    if (waitedMs > ttl * 1000 + (mayChange ? patienceMs : ttl * 1000)) return { why, servers }
    // A paused Patroni does not start PostgreSQL. Under the hold, it starts as a replica that follows nobody.
    if (choice.is === 'stopped' && cluster.isPaused && !wasPaused)
      await keyspace.write(pauseWrites(cluster, false))
    context.progress({ text: `${patroniName(hold)}: waiting for the servers to report. ${positions}`.trim() })
  }
}

async function awaitPrimary(releasing: Releasing) {
  const { context, keyspace, hold, primary } = releasing
  context.progress({ text: `${patroniName(hold)}: waiting for the primary` })
  for (const beganMs = Date.now(); ; await pause(releasing)) {
    const cluster = await readAgain(releasing)
    const { leader, failover, ttl } = cluster
    const server = primaryOf(cluster)
    // Until the server has written its own key, that has the hold's lease.
    if (server?.timeline && server.lease === leader?.lease && server.lease !== noLease)
      return { cluster, why: '' }
    const waitedMs = Date.now() - beganMs
    if (isHeld(cluster) && waitedMs > 2 * ttl * 1000) {
      await renew(releasing)
      const now = await readAgain(releasing)
      if (isHeld(now))
        return { cluster: now, why: "The chosen server did not take the lock. See Patroni's log." }
    }
    if (waitedMs > Math.max(patienceMs, 3 * ttl * 1000))
      return {
        cluster,
        why: "The leader lock was released, but no server has become the primary. See Patroni's log.",
      }
    // A paused replica gives the lock up, and is promoted only by a manual failover.
    // Source: `process_healthy_cluster` and `is_healthiest_node` in patroni/ha.py.
    if (primary !== '' && cluster.isPaused && !leader && !failover)
      await keyspace.write([keyWrite(cluster, 'failover', JSON.stringify({ member: primary }))])
  }
}

const pause = ({ context: { signal } }: Releasing) => sleep(pollMs, undefined, { signal })

async function readAgain({ keyspace, hold }: Releasing): Promise<PatroniCluster> {
  const cluster = await readPatroni(keyspace, hold.prefix, (await keyspace.now()).revision)
  if (cluster) return cluster
  throw new ActionError(`The keys of Patroni cluster ${patroniName(hold)} have been deleted.`)
}
