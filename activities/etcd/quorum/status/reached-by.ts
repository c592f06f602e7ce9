import { timeoutsOf } from '../../../../dsl/inventory/timeouts.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../../engine/action/action.ts'
import { hostsOf } from '../../access/client/pool.ts'
import { ActionError, InputError, UnknownOutcomeError } from '../../../common/failure.ts'
import { layoutOn } from '../../access/client/look-up.ts'
import { withinTime } from '../../../common/within-time.ts'
import { isLoopback } from '../../../../dsl/util/address.ts'
import { queryPorts } from '../../../host/inspect/port-reply.ts'
import { etcdPorts } from '../../access/host/etcd-host.ts'

/**
 * Returns the hosts that get a reply from a host's client or peer port. Probes from every other host of the cluster,
 * including spares and the backup host, and skips unreachable ones. A frozen host also accepts connections, so an
 * accepted connection without a reply counts only if the probe cannot test any further.
 */
export async function findHostsThatReach(
  context: ActionContext,
  cluster: Cluster,
  host: string,
): Promise<readonly string[]> {
  const layout = layoutOn(cluster, host)
  // From another host, a loopback client address would reach that host's own member.
  const ports = etcdPorts(layout).filter(({ address }) => address === layout.address || !isLoopback(address))
  const own = (cluster.backup?.places ?? []).flatMap(({ host: other, s3 }) => (s3 ? [] : (other ?? [])))
  const others = [...new Set([...hostsOf(cluster), ...own])].filter((other) => other !== host)
  const seen = await Promise.all(
    others.map((other) =>
      queryIfReachable(context, other, async () => {
        const { replies } = await queryPorts(context.host(other), ports)
        return replies.includes('answers') || replies.includes('accepts')
      }),
    ),
  )
  return others.filter((_, index) => seen[index] === true)
}

/** Returns the result of a query to a host, or `undefined` if the host does not respond in time. */
export async function queryIfReachable<Answer>(
  { signal, inventory }: ActionContext,
  host: string,
  ask: () => Promise<Answer>,
): Promise<Answer | undefined> {
  const overdue = () => new ActionError(`${host} did not respond.`)
  try {
    return await withinTime({ ms: timeoutsOf(inventory.hosts[host]).patient, signal }, ask, overdue)
  } catch (error) {
    whyNoAnswer(error)
    return undefined
  }
}

/** Returns the message of an unreachable-host error, without its final period. Rethrows any other error. */
export function whyNoAnswer(error: unknown): string {
  const expected = [ActionError, InputError, UnknownOutcomeError].some((kind) => error instanceof kind)
  if (expected && error instanceof Error) return error.message.replace(/\.$/, '')
  throw error
}
