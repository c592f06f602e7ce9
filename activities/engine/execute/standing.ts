import { setTimeout as sleep } from 'node:timers/promises'
import type { MemberStatus } from '../../../dsl/inventory/member-status.ts'
import { standingUnder } from '../../../dsl/inventory/safety-rule.ts'
import type { MembersSeen, SeeRequest } from '../../../dsl/inventory/seen-members.ts'
import { clusterNamed, memberOn } from '../../common/look-up.ts'
import type { ActionContext, PreparedAction } from '../action/action.ts'

/** Observes the members of the run's cluster. One that cannot be queried is neither healthy nor known to serve. */
export async function observeStanding(
  context: ActionContext,
  { diagnose, awaited }: SeeRequest = {},
): Promise<MembersSeen> {
  const { cluster } = context.run
  if (cluster === undefined) return { members: [], isDown: false }
  for (const startMs = performance.now(); ; await sleep(250, undefined, { signal: context.signal })) {
    const standing = await observeOnce(context, cluster)
    const isAwaited = standing.members.some(
      ({ name, healthy }) => !healthy && awaited?.members.includes(name),
    )
    if (isAwaited && performance.now() - startMs < (awaited?.patienceMs ?? 0)) continue
    if (!diagnose) return standing
    return { ...standing, isRecommended: !standing.isDown && (await isRecommended(context, cluster)) }
  }
}

async function observeOnce(context: ActionContext, cluster: string): Promise<MembersSeen> {
  const statuses = await context.members(cluster)
  const members = Object.entries(clusterNamed(context.inventory, cluster).members).map(([name, host]) => {
    // During a move, the member serves on a host that the inventory does not have for it yet.
    const status = statuses.find((one) => one.name === name && one.host === host)
    return {
      name,
      host,
      healthy: status?.healthy === true && !status.isLearner,
      serves: status?.serves ?? 'unknown',
    }
  })
  const serving = statuses.map((one): MemberStatus => ({
    ...one,
    healthy: one.healthy || one.serves === 'yes',
  }))
  return { members, isDown: standingUnder(context.rule(cluster), serving).margin < 0 }
}

async function isRecommended(context: ActionContext, cluster: string): Promise<boolean> {
  const { findings } = await context.diagnose(cluster, true)
  return findings.some(
    ({ severity, remedy, alternatives }) =>
      severity === 'urgent' &&
      [remedy, ...alternatives].some(({ runbook }) => runbook === context.run.runbook),
  )
}

/** Returns the member that a change takes out of service. Undefined if its host runs none, or if it stops them all. */
export function targetMember({ disrupts }: PreparedAction, { inventory }: ActionContext): string | undefined {
  if (disrupts === undefined) return undefined
  if ('host' in disrupts) return memberOn(clusterNamed(inventory, disrupts.cluster), disrupts.host)
  return ('pauses' in disrupts ? disrupts.pauses : disrupts.removes).member
}
