import type { Cluster } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext, Precondition } from '../../engine/action/action.ts'
import { allOf, type Answer, no, unknown, yes } from '../../common/answer.ts'
import { isHostFailure } from '../../common/failure.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { onEveryHost, waitForAll } from '../../common/on-every-host.ts'
import { EtcdError } from '../client/errors.ts'
import { serviceManagerRight } from '../service/preconditions.ts'
import { readDataDirectories, hasData } from '../host/data-directories.ts'
import { canCreateLog } from '../../host/files/places.ts'
import { findBegunHosts, hasBegun } from './begun.ts'
import { statusOn } from './status-on.ts'

type Input = { readonly cluster: string }

/** Returns a precondition that holds if a check holds for the host of each member. */
export function onMemberHosts(
  about: Pick<Precondition<Input>, 'name' | 'requires' | 'establishedBy'>,
  check: (
    where: { readonly cluster: string; readonly host: string },
    context: ActionContext,
  ) => Promise<Answer>,
): Precondition<Input> {
  return {
    ...about,
    inputs: ['cluster'],
    check: async ({ cluster }, context) =>
      allOf(
        await onEveryHost(clusterNamed(context.inventory, cluster), (host) =>
          check({ cluster, host }, context),
        ),
      ),
  }
}

export const serviceManagersRight = onMemberHosts(
  { name: serviceManagerRight.name, requires: serviceManagerRight.requires },
  serviceManagerRight.check,
)

export const logsCreatable = onMemberHosts(
  {
    name: 'log-creatable',
    requires: 'No walDir is a mount point or a link, because etcd replaces that directory.',
  },
  ({ cluster, host }, context) =>
    canCreateLog(context.host(host), layoutOn(clusterNamed(context.inventory, cluster), host)),
)

export const noClusterYet: Precondition<Input> = {
  name: 'no-cluster-yet',
  requires:
    'Every host of the cluster, spares included, can be reached, has no data, and runs no member that answers. Members that this run has started do not count.',
  inputs: ['cluster'],
  establishedBy: ['dir.setAside', 'service.stop'],
  check: async ({ cluster: name }, context) => {
    const cluster = clusterNamed(context.inventory, name)
    const facts = await Promise.all(Object.keys(cluster.etcd).map((host) => factsOn(cluster, host, context)))
    return allOf(facts.map(isUnused))
  },
}

export interface BootstrapFacts {
  readonly host: string
  readonly hasData: Answer
  /** True if this run has begun to start etcd there. */
  readonly begun: boolean
  /** ID of the member that answers there. */
  readonly answersAs?: string
}

/** Tells whether a host allows the start of a new cluster. Pure. */
export function isUnused({ host, hasData: data, begun, answersAs }: BootstrapFacts): Answer {
  if (data.is === 'unknown')
    return unknown(
      `It is unknown whether ${host} has data (${data.why}). Bring it back, or take it out of the inventory.`,
    )
  if (begun) return yes
  if (answersAs !== undefined) return no(`Member ${answersAs} answers on ${host} already.`)
  return data.is === 'yes' ? no(`${host} has data. Set it aside if it is certain that nobody needs it.`) : yes
}

async function factsOn(cluster: Cluster, host: string, context: ActionContext): Promise<BootstrapFacts> {
  try {
    const [begun, dirs, status] = await Promise.all([
      hasBegun(context, cluster.name, host),
      readDataDirectories(context.host(host), layoutOn(cluster, host)),
      statusOn(cluster, host, context),
    ])
    return { host, begun, hasData: hasData(dirs, host), ...(status && { answersAs: status.memberId }) }
  } catch (error) {
    if (isHostFailure(error)) return { host, begun: false, hasData: unknown(error.message) }
    throw error
  }
}

export const neverWritten: Precondition<Input> = {
  name: 'never-written',
  requires: 'No member that this run started has taken a write.',
  inputs: ['cluster'],
  check: async ({ cluster: name }, context) => {
    const hosts = await findBegunHosts(clusterNamed(context.inventory, name), context)
    return allOf(await waitForAll(hosts.map((host) => isUnwritten(name, host, context))))
  },
}

/** An empty store has the revision 1. A member that waits for its first quorum answers no request. */
async function isUnwritten(cluster: string, host: string, context: ActionContext): Promise<Answer> {
  try {
    const { revision } = await context.cluster(cluster).endpoint(host).status({ signal: context.signal })
    if (revision <= 1) return yes
    return no(
      `The new cluster ${cluster} has been written to (revision ${revision}), so it was not taken back. Stop it by hand if its data may be lost.`,
    )
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error
    if (error.silence === 'refused' || error.silence === 'frozen') return yes
    return unknown(
      `It is unknown whether the new cluster ${cluster} has been written to: ${error.message} Stop etcd on ${host} by hand if its data may be lost, then retry.`,
    )
  }
}
