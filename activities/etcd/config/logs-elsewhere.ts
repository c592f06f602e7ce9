import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../engine/action/action.ts'
import { no, yes } from '../../common/answer.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../../common/failure.ts'
import { memberOn } from '../../common/look-up.ts'
import { whyLogElsewhere } from './log-place.ts'
import { readWrittenSettings } from './settings-on-host.ts'
import { type EtcdHost, type OnHost, etcdHost, memberHosts } from '../host/etcd-host.ts'
import { problemsOf } from '../../common/problems.ts'

export const logInPlace: Precondition<OnHost> = {
  name: 'log-in-place',
  requires: 'The member on the host keeps its write-ahead log where the inventory says.',
  inputs: ['cluster', 'host'],
  check: async (asked, context) => {
    const host = etcdHost(asked, context)
    const why = memberOn(host.cluster, host.name) === undefined ? '' : await differenceOn(host)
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
  const members = memberHosts(cluster, context).filter(({ name }) => hosts.includes(name))
  const reasons = problemsOf(await Promise.all(members.map(differenceOn)))
  if (reasons.length > 0)
    throw new RefusedError([...reasons, 'Nothing was changed.'].join(' '), { precondition: 'log-in-place' })
}

/**
 * Returns the hosts whose log lies in another directory than the inventory says, one sentence each. Skips unreachable
 * hosts.
 */
export async function findLogsElsewhere(hosts: readonly EtcdHost[]): Promise<readonly string[]> {
  const skip = (error: unknown) => {
    if (error instanceof ActionError || error instanceof UnknownOutcomeError) return ''
    throw error
  }
  return problemsOf(await Promise.all(hosts.map((host) => differenceOn(host).catch(skip))))
}

const differenceOn = async ({ remote, layout }: EtcdHost): Promise<string> =>
  whyLogElsewhere(remote, layout, await readWrittenSettings(remote, layout))
