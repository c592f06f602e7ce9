import type { ActionContext, Precondition } from '../../../engine/action/action.ts'
import { allOf, type Answer, no, unknown, yes, unlessProblems } from '../../../common/answer.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { waitForAll } from '../../../common/on-every-host.ts'
import { EtcdError } from '../../access/client/errors.ts'
import { serviceManagerRight } from '../service/preconditions.ts'
import { readDataDirectories, hasData, type DataDirectories } from '../../access/host/data-directories.ts'
import { canCreateLog } from '../../access/host/places.ts'
import type { Identity } from '../../access/host/wal-head.ts'
import { type EtcdHost, type OnHost, etcdHost, memberHosts } from '../../access/host/etcd-host.ts'
import { attempt } from '../../../common/failure.ts'
import { askStatus } from '../../backup/snapshots/member-status.ts'
import { findBegunHosts, hasBegun } from './begun.ts'

type Input = { readonly cluster: string }

/** Returns the hosts of the members and the spares. */
export const allHosts = (cluster: string, context: ActionContext): readonly EtcdHost[] =>
  Object.keys(clusterNamed(context.inventory, cluster).etcd).map((host) =>
    etcdHost({ cluster, host }, context),
  )

/** Returns a precondition that is met if a check passes on every member's host. */
export const onMemberHosts = (
  name: string,
  requires: string,
  check: (host: EtcdHost) => Promise<Answer>,
): Precondition<Input> => ({
  name,
  requires,
  inputs: ['cluster'],
  check: async ({ cluster }, context) => allOf(await waitForAll(memberHosts(cluster, context).map(check))),
})

/** Applies a single-host precondition to the hosts of all members. */
export const forEveryMember = (precondition: Precondition<OnHost>): Precondition<Input> =>
  onMemberHosts(precondition.name, precondition.requires, ({ cluster, name, context }) =>
    precondition.check({ cluster: cluster.name, host: name }, context),
  )

export const serviceManagersRight = forEveryMember(serviceManagerRight)

export const logsCreatable = onMemberHosts(
  'log-creatable',
  'No walDir is a mount point or a symbolic link, because etcd replaces that directory.',
  ({ remote, layout }) => canCreateLog(remote, layout),
)

export const noClusterYet: Precondition<Input> = {
  name: 'no-cluster-yet',
  requires:
    'Every host of the cluster, including spares, is reachable. No host has data or a responding member. Members started by this run are ignored.',
  inputs: ['cluster'],
  establishedBy: ['dir.setAside', 'service.stop'],
  check: async ({ cluster }, context) =>
    allOf(await Promise.all(allHosts(cluster, context).map(checkUnused))),
}

async function checkUnused(host: EtcdHost): Promise<Answer> {
  const seen = await attempt(() =>
    Promise.all([hasBegun(host), readDataDirectories(host.remote, host.layout), askStatus(host)]),
  )
  if ('why' in seen)
    return unknown(
      `Could not determine whether ${host.name} has data (${seen.why}). Bring it back online or remove it from the inventory.`,
    )
  const [begun, dirs, answers] = seen.value
  return isUnused({ host: host.name, dirs, begun, answers })
}

export interface BootstrapFacts {
  readonly host: string
  readonly dirs: DataDirectories
  /** True if this run has attempted to start etcd on the host. */
  readonly begun?: boolean
  /** The member that responds to the worker on the client port, if any. */
  readonly answers?: Identity | undefined
}

/** Checks that a host is unused, so that a new cluster can start on it. */
export function isUnused({ host, dirs, begun, answers }: BootstrapFacts): Answer {
  const data = hasData(dirs, host)
  if (data.is === 'unknown') return data
  if (begun) return yes
  const { path, identity } = dirs.inPlace ?? {}
  const whose = identity
    ? `data from member ${identity.memberId} of cluster ${identity.clusterId}`
    : 'unidentified data'
  return unlessProblems([
    answers &&
      `Member ${answers.memberId} of cluster ${answers.clusterId} is running on ${host}, so a cluster already exists. Use other hosts or ports, or back that cluster up and stop it.`,
    data.is === 'yes'
      ? `${host} has ${whose} in ${path}, which a new cluster would replace. Move it aside if you are sure that it is no longer needed.`
      : undefined,
  ])
}

export const neverWritten: Precondition<Input> = {
  name: 'never-written',
  requires: 'No member that this run started has accepted a write.',
  inputs: ['cluster'],
  check: async ({ cluster }, context) =>
    allOf(await waitForAll((await findBegunHosts(cluster, context)).map(isUnwritten))),
}

/**
 * Checks that the new cluster has not been written to, meaning that it is still at revision 1. A member that is still
 * waiting for its first quorum does not respond to requests.
 */
async function isUnwritten({ name: host, cluster: { name: cluster }, context }: EtcdHost): Promise<Answer> {
  try {
    const { revision } = await context.cluster(cluster).endpoint(host).status({ signal: context.signal })
    if (revision <= 1) return yes
    return no(
      `The new cluster ${cluster} has been written to (revision ${revision}), so it was not rolled back. If you can afford to lose its data, stop it manually.`,
    )
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error
    if (error.silence === 'refused' || error.silence === 'frozen') return yes
    return unknown(
      `Could not determine whether the new cluster ${cluster} has been written to: ${error.message} If you can afford to lose its data, stop etcd on ${host} manually, then retry.`,
    )
  }
}
