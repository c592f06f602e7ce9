import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { no, yes } from '../../../common/answer.ts'
import { ActionError, RefusedError, UnknownOutcomeError } from '../../../common/failure.ts'
import { memberOn } from '../../../common/look-up.ts'
import { whyLogElsewhere } from './log-place.ts'
import { readWrittenSettings } from './settings-on-host.ts'
import { type EtcdHost, type OnHost, etcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import { problemsOf } from '../../../common/problems.ts'

export const logInPlace: Precondition<OnHost> = {
  name: 'log-in-place',
  requires: 'The member on the host stores its write-ahead log in the directory specified in the inventory.',
  inputs: ['cluster', 'host'],
  check: async (asked, context) => {
    const host = etcdHost(asked, context)
    const why = memberOn(host.cluster, host.name) === undefined ? '' : await differenceOn(host)
    return why === '' ? yes : no(why)
  },
}

/**
 * Throws `RefusedError` if a member's write-ahead log is not in the directory specified in the inventory. Otherwise
 * Quorate would start etcd with new data and an old WAL, or with old data and no WAL. Spares are not checked, because
 * their configuration is not final until a member moves there.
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

/** Returns one message for each host whose WAL directory differs from the inventory. Skips unreachable hosts. */
export async function findLogsElsewhere(hosts: readonly EtcdHost[]): Promise<readonly string[]> {
  const skip = (error: unknown) => {
    if (error instanceof ActionError || error instanceof UnknownOutcomeError) return ''
    throw error
  }
  return problemsOf(await Promise.all(hosts.map((host) => differenceOn(host).catch(skip))))
}

const differenceOn = async ({ remote, layout }: EtcdHost): Promise<string> =>
  whyLogElsewhere(remote, layout, await readWrittenSettings(remote, layout))
