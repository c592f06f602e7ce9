import { timeoutsOf } from '../../../dsl/inventory/timeouts.ts'
import type { Cluster, EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { hostsOf } from '../client/pool.ts'
import { ActionError, InputError, UnknownOutcomeError } from '../../common/failure.ts'
import { layoutOn } from '../client/look-up.ts'
import { withinTime } from '../../common/within-time.ts'
import { isLoopback } from '../../../dsl/util/address.ts'
import { probePorts } from '../../host/inspect/port-reply.ts'
import type { Port } from '../../host/inspect/ports.ts'

/**
 * Returns the hosts that get a reply from the client or peer port of a host. Tries from every other host of the cluster,
 * the spares and the backup host included; skips hosts that do not answer. A frozen host accepts connections too, so a
 * connection counts only where no more can be found out.
 */
export async function reachedBy(
  context: ActionContext,
  cluster: Cluster,
  host: string,
): Promise<readonly string[]> {
  const layout = layoutOn(cluster, host)
  // On another host, a loopback address for clients would be that host's own member.
  const ports = portsOf(layout).filter(({ address }) => address === layout.address || !isLoopback(address))
  const own = (cluster.backup?.places ?? []).flatMap(({ host: other, s3 }) => (s3 ? [] : (other ?? [])))
  const others = [...new Set([...hostsOf(cluster), ...own])].filter((other) => other !== host)
  const seen = await Promise.all(
    others.map((other) =>
      ifAsked(context, other, async () => {
        const { replies } = await probePorts(context.host(other), ports)
        return replies.includes('answers') || replies.includes('accepts')
      }),
    ),
  )
  return others.filter((_, index) => seen[index] === true)
}

/** Returns the client port and the peer port of a member. */
export const portsOf = ({
  address,
  clientAddress = address,
  clientPort,
  peerPort,
}: EtcdLayout): readonly Port[] => [
  { address: clientAddress, port: clientPort },
  { address, port: peerPort },
]

/** Returns the host's answer, or `undefined` if the host does not answer in time. */
export async function ifAsked<Answer>(
  { signal, inventory }: ActionContext,
  host: string,
  ask: () => Promise<Answer>,
): Promise<Answer | undefined> {
  const overdue = () => new ActionError(`${host} does not answer.`)
  try {
    return await withinTime({ ms: timeoutsOf(inventory.hosts[host]).patient, signal }, ask, overdue)
  } catch (error) {
    whyNoAnswer(error)
    return undefined
  }
}

/** Returns the message of an error that means that a host does not answer, without its full stop. Throws any other. */
export function whyNoAnswer(error: unknown): string {
  const expected = [ActionError, InputError, UnknownOutcomeError].some((kind) => error instanceof kind)
  if (expected && error instanceof Error) return error.message.replace(/\.$/, '')
  throw error
}
