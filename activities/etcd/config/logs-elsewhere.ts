import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../engine/action/action.ts'
import { no, yes } from '../../common/answer.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../../common/failure.ts'
import { clusterNamed, memberOn } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { whyLogElsewhere } from './log-place.ts'
import { readWrittenSettings } from './settings-on-host.ts'

export const logInPlace: Precondition<{ readonly cluster: string; readonly host: string }> = {
  name: 'log-in-place',
  requires: 'The member on the host keeps its write-ahead log where the inventory says.',
  inputs: ['cluster', 'host'],
  check: async ({ cluster: name, host }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const why = memberOn(cluster, host) === undefined ? '' : await differenceOn(context, cluster, host)
    return why === '' ? yes : no(why)
  },
}

/**
 * Throws `RefusedError` if a member keeps its write-ahead log in another directory than the inventory says. Quorate
 * would start new data with an old log, or old data without its log. Spares are not checked, because their settings are
 * not final before a member moves there.
 */
export async function refuseLogElsewhere(
  context: ActionContext,
  cluster: Cluster,
  hosts: readonly string[],
): Promise<void> {
  const members = Object.values(cluster.members).filter((host) => hosts.includes(host))
  const all = await Promise.all(members.map((host) => differenceOn(context, cluster, host)))
  const reasons = all.filter((why) => why !== '')
  if (reasons.length > 0)
    throw new RefusedError([...reasons, 'Nothing was changed.'].join(' '), { precondition: 'log-in-place' })
}

/**
 * Returns the hosts whose log lies in another directory than the inventory says, one sentence each. Skips unreachable
 * hosts.
 */
export async function findLogsElsewhere(
  context: ActionContext,
  cluster: Cluster,
  hosts: readonly string[],
): Promise<readonly string[]> {
  const all = await Promise.all(
    hosts.map((host) =>
      differenceOn(context, cluster, host).catch((error: unknown) => {
        if (error instanceof ActionError || error instanceof UnknownOutcomeError) return ''
        throw error
      }),
    ),
  )
  return all.filter((why) => why !== '')
}

async function differenceOn(context: ActionContext, cluster: Cluster, name: string): Promise<string> {
  const [host, layout] = [context.host(name), layoutOn(cluster, name)]
  return whyLogElsewhere(host, layout, await readWrittenSettings(host, layout))
}
