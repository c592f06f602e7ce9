import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import type { AlarmKind } from '../client/answers.ts'
import type { HashVerdict } from '../client/compare-hashes.ts'
import { inspectCluster } from './inspect.ts'
import type { Inspection, MemberView } from './inspection.ts'
import { readHashes, type Reuse } from './recent-hashes.ts'

/**
 * Inspects a cluster while its membership changes. Asks each member on the host that its peer URL names, because the
 * inventory is updated last and may lack a new member.
 */
export async function inspectAsItIs(
  context: ActionContext,
  name: string,
  tolerate: readonly AlarmKind[] = [],
): Promise<Inspection> {
  const cluster = clusterNamed(context.inventory, name)
  const look = (members: Cluster['members']) =>
    inspectCluster({ ...cluster, members }, context.cluster(name), {
      hash: false,
      tolerate,
      signal: context.signal,
    })
  const seen = await lookAfterElection(() => look(cluster.members), context.signal)
  const elsewhere = seen.members.filter(isElsewhere)
  if (elsewhere.length === 0) return seen
  return look({
    ...cluster.members,
    ...Object.fromEntries(elsewhere.map((view) => [view.name, view.peerHost])),
  })
}

/** Repeats the inspection until there is a leader, for at most 5 s. */
async function lookAfterElection(look: () => Promise<Inspection>, signal: AbortSignal): Promise<Inspection> {
  const endMs = Date.now() + electionMs
  for (;;) {
    const seen = await look()
    if (seen.leader !== '' || Date.now() > endMs) return seen
    await sleep(200, undefined, { signal })
  }
}

const electionMs = 5000

/** Returns true if the member was asked on another host than its peer URL names. Ignores members that never started. */
function isElsewhere({ name, peerHost, host }: MemberView): boolean {
  return peerHost !== '' && peerHost !== host && !name.startsWith('(')
}

/** An inspection together with the hashes of its voters. */
export interface DataSeen {
  readonly seen: Inspection
  readonly held: HashVerdict
}

/**
 * Inspects a cluster and compares the data of its voters. Inspects it again if the comparison took long.
 */
export async function inspectWithData(
  context: ActionContext,
  name: string,
  tolerate: readonly AlarmKind[] = [],
  reuse: Reuse = 'run',
): Promise<DataSeen> {
  const look = () => inspectAsItIs(context, name, tolerate)
  const seen = await look()
  const startMs = performance.now()
  const voters = seen.members
    .filter(({ id, reachable, isLearner, stray }) => id !== '' && reachable && !isLearner && !stray)
    .map(({ name: member, host, id }) => ({ member, host, id }))
  const held = await readHashes(context, name, voters, reuse)
  return { held, seen: performance.now() - startMs > freshMs ? await look() : seen }
}

const freshMs = 200
