import { setTimeout as sleep } from 'node:timers/promises'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import type { AlarmKind } from '../../access/client/answers.ts'
import type { HashVerdict } from '../../access/client/compare-hashes.ts'
import { type MemberAnswers, assess } from './assess.ts'
import { askMembers } from './inspect.ts'
import type { Inspection, MemberView } from './inspection.ts'
import { wrongMembers } from './judge-data.ts'
import { readHashes, type Reuse } from './recent-hashes.ts'

export const inspectCurrentMembers = async (...asked: Parameters<typeof askAsItIs>): Promise<Inspection> =>
  assess(await askAsItIs(...asked))

/**
 * Queries the members during a membership change. Each is queried on the host in its peer URL, because the inventory is
 * updated last and may not list a new member yet. Waits for any election to finish.
 */
async function askAsItIs(
  context: ActionContext,
  name: string,
  tolerate: readonly AlarmKind[] = [],
): Promise<MemberAnswers> {
  const cluster = clusterNamed(context.inventory, name)
  const { signal } = context
  const ask = (members: Cluster['members']) =>
    askMembers({ ...cluster, members }, context.cluster(name), { hash: false, tolerate, signal })
  const endMs = Date.now() + electionMs
  for (;;) {
    const answers = await ask(cluster.members)
    const { leader, members } = assess(answers)
    const elsewhere = members.filter(isElsewhere).map((view) => [view.name, view.peerHost])
    if (leader !== '' || Date.now() > endMs)
      return elsewhere.length === 0 ? answers : ask({ ...cluster.members, ...Object.fromEntries(elsewhere) })
    await sleep(200, undefined, { signal })
  }
}

const electionMs = 5000

/**
 * Returns true if the member was queried on a different host than its peer URL specifies. Ignores unstarted members.
 */
function isElsewhere({ started, peerHost, host }: MemberView): boolean {
  return peerHost !== '' && peerHost !== host && started
}

/** An inspection together with the hashes of its voting members. */
export interface DataSeen {
  readonly seen: Inspection
  readonly held: HashVerdict
  /** The same inspection, except that a member with incorrect data counts as unhealthy. */
  readonly withData: Inspection
  /**
   * Returns the inspection that decides whether a member can be taken out. If that member has failed, NOSPACE does not
   * count against the others: they still vote, and maintenance cannot free space until the failed member is gone.
   * Source: `applierV3Capped` in etcd 3.5, server/etcdserver/apply.go, rejects only puts and lease grants.
   */
  readonly forTakingOut: (member: string) => Inspection
}

/** Inspects a cluster and compares the data of its voting members. Inspects again if the comparison was slow. */
export async function inspectWithData(
  context: ActionContext,
  name: string,
  tolerate: readonly AlarmKind[] = [],
  reuse: Reuse = 'run',
): Promise<DataSeen> {
  const first = await askAsItIs(context, name, tolerate)
  const seen = assess(first)
  const startMs = performance.now()
  const voters = seen.members
    .filter(({ id, reachable, isLearner, stray }) => id !== '' && reachable && !isLearner && !stray)
    .map(({ name: member, host, id }) => ({ member, host, id }))
  const held = await readHashes(context, name, voters, reuse)
  const answers = performance.now() - startMs > freshMs ? await askAsItIs(context, name, tolerate) : first
  const wrong = wrongMembers(held, seen.quorum)
  const current = assess({ ...answers, wrong })
  return {
    held,
    seen: current,
    withData: assess({ ...answers, held }),
    forTakingOut: (member) => {
      const tolerant = assess({ ...answers, wrong, tolerate: ['NOSPACE'] })
      return tolerant.byName[member]?.healthy === false ? tolerant : current
    },
  }
}

const freshMs = 200
