import { z } from 'zod'
import type { ActionContext } from '../../../engine/action/action.ts'
import type { Cluster } from '../../../../dsl/inventory/inventory.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { clusterNamed } from '../../../common/look-up.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import { layoutOn } from '../client/look-up.ts'
import { showingProgress } from './job-progress.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/** The input of an action that targets one host of a cluster. */
export const onHostInput = z.strictObject({
  cluster: z.string().describe('The cluster'),
  host: z.string().describe('The host'),
})
export type OnHost = Readonly<z.output<typeof onHostInput>>

/** A cluster, with the context of the current step. */
export interface ClusterScope {
  readonly cluster: Cluster
  readonly context: ActionContext
}

/** A host of that cluster. */
export interface EtcdHost extends ClusterScope {
  readonly name: string
  readonly remote: RemoteHost
  readonly layout: EtcdLayout
}

/** Returns a host of a cluster. Throws `InputError` for an unknown name. */
export function etcdHost(
  { cluster: given, host: name }: { readonly cluster: Cluster | string; readonly host: string },
  context: ActionContext,
): EtcdHost {
  const cluster = typeof given === 'string' ? clusterNamed(context.inventory, given) : given
  return { name, layout: layoutOn(cluster, name), remote: context.host(name), cluster, context }
}

export interface MemberHost extends EtcdHost {
  readonly member: string
}

/** Returns the hosts of a cluster's members. */
export function memberHosts(given: Cluster | string, context: ActionContext): readonly MemberHost[] {
  const cluster = typeof given === 'string' ? clusterNamed(context.inventory, given) : given
  return Object.entries(cluster.members).map(([member, host]) => ({
    member,
    ...etcdHost({ cluster, host }, context),
  }))
}

/** Returns where a member listens: its client port, then its peer port. */
export const etcdPorts = ({ address, clientAddress = address, clientPort, peerPort }: EtcdLayout) => [
  { address: clientAddress, port: clientPort },
  { address, port: peerPort },
]

/** Runs a script that changes a host, once per step or per `part` of a step. `words` starts with the script's `$0`. */
export function runScript(
  { name, remote, context }: EtcdHost,
  script: string,
  words: readonly string[],
  { part, ...input }: { readonly part?: string; readonly stdin?: string } = {},
) {
  const command = { argv: ['sh', '-c', script, ...words], ...input }
  return remote.job(jobKey(context, part), command, showingProgress(context, name))
}
