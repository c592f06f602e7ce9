import { setTimeout as sleep } from 'node:timers/promises'
import { clustersOfHost } from '../../../dsl/inventory/lock-rules.ts'
import type { MemberStatus } from '../../../dsl/inventory/member-status.ts'
import { standingUnder } from '../../../dsl/inventory/safety-rule.ts'
import {
  hasStopped,
  isSameMember,
  type Observed,
  type ObservedMember,
  type ObserveRequest,
  type ServingState,
} from '../../../dsl/inventory/watched-members.ts'
import { systemOf } from '../../../dsl/systems.ts'
import { own } from '../../../dsl/util/json.ts'
import { clusterNamed, memberOn } from '../../common/look-up.ts'
import type { ActionContext } from '../action/action.ts'
import type { Environment } from '../action/environment.ts'
import { kindOf } from './kind-of.ts'

const everyMs = 500
/** A member that responds may be in an election. It has this long to serve before it counts as down beforehand. */
const electionMs = 2000

/** Observes members before or after a custom change. A member that cannot be queried is `unknown`. */
export async function observeMembers(
  environment: Pick<Environment, 'kinds'>,
  context: ActionContext,
  request: ObserveRequest,
): Promise<Observed> {
  const { changed, next, delayMs, patienceMs } = request
  const { inventory, signal } = context
  const ofNext = clustersOf(context, next)
  const names = [...new Set([...ofNext, ...changed.map(({ cluster }) => cluster)])].filter((name) =>
    own(inventory.clusters, name),
  )
  await sleep(delayMs, undefined, { signal })
  for (const startMs = performance.now(); ; await sleep(everyMs, undefined, { signal })) {
    const waitedMs = performance.now() - startMs
    const seen = await Promise.all(names.map((name) => observeCluster(environment, context, name)))
    const members = seen.flatMap((cluster) => cluster.members)
    const inReach = seen
      .filter(({ name, hasQuorum }) => ofNext.includes(name) && (hasQuorum || !request.recovers))
      .flatMap((cluster) => cluster.members)
      .filter(({ host }) => next?.length === 0 || next?.includes(host))
    const isAwaited = changed.some((before) =>
      members.some((now) => isSameMember(before, now) && hasStopped(before.serves, now.serves)),
    )
    const isUnsettled = inReach.some(({ responds, serves }) => responds && serves !== 'yes')
    if ((isAwaited && waitedMs < patienceMs) || (isUnsettled && waitedMs < electionMs)) continue
    // Without a host, nothing suggests that the change concerns a member that is already in trouble.
    const exposed = inReach.filter(({ serves }) => (next?.length === 0 ? serves === 'yes' : serves !== 'no'))
    // A command can reach other hosts. One that repairs a member which is down is left alone.
    const { cluster: locked } = context.run
    const peers = exposed.some(({ cluster }) => cluster === locked)
      ? members.filter((one) => one.cluster === locked && one.serves === 'yes' && !exposed.includes(one))
      : []
    return { members, exposed: [...exposed, ...peers.map((one) => ({ ...one, indirect: true as const }))] }
  }
}

/** Returns the clusters that have a member on one of the hosts or, without hosts, the run's cluster. */
function clustersOf({ inventory, run }: ActionContext, hosts: ObserveRequest['next']): readonly string[] {
  if (hosts?.length === 0) return run.cluster === undefined ? [] : [run.cluster]
  return (hosts ?? []).flatMap((host) =>
    clustersOfHost(inventory, host).filter(
      (name) => memberOn(clusterNamed(inventory, name), host) !== undefined,
    ),
  )
}

async function observeCluster(environment: Pick<Environment, 'kinds'>, context: ActionContext, name: string) {
  const cluster = clusterNamed(context.inventory, name)
  const { inspect: inspection } = systemOf(cluster).runbooks
  let statuses: readonly MemberStatus[] = []
  let hasQuorum = true
  try {
    const kind = kindOf(environment, context.inventory, name)
    statuses = await kind.members(context, cluster)
    hasQuorum = standingUnder(kind.rule ?? 'majority', statuses).margin >= 0
  } catch {
    context.signal.throwIfAborted()
  }
  const members = Object.entries(cluster.members).map(([member, host]): ObservedMember => {
    const status = statuses.find((one) => one.name === member)
    return {
      cluster: name,
      member,
      host,
      inspection,
      serves: stateOf(status),
      responds: status?.reachable === true,
    }
  })
  return { name, members, hasQuorum }
}

function stateOf(status: MemberStatus | undefined): ServingState {
  if (status === undefined) return 'unknown'
  return status.serves === 'unknown' && status.reachable ? 'unhealthy' : status.serves
}
