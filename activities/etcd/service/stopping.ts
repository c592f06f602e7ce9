import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import type { ActionContext } from '../../engine/action/action.ts'
import { clusterNamed } from '../../common/look-up.ts'
import { layoutOn } from '../client/look-up.ts'
import { readDataDirectories } from '../host/data-directories.ts'
import { noteStopWords } from '../host/last-ran-here.ts'
import type { Identity } from '../host/wal-head.ts'
import type { RemoteHost } from '../../host/ssh/remote-host.ts'
import { ifAnswered } from '../client/errors.ts'
import { serviceManager } from '../managers/manager.ts'
import { shellScript } from '../../common/shell-script.ts'

export interface Where {
  readonly cluster: string
  readonly host: string
}

export function placeOf(
  { cluster, host }: Where,
  context: ActionContext,
): { readonly host: RemoteHost; readonly layout: EtcdLayout } {
  return { host: context.host(host), layout: layoutOn(clusterNamed(context.inventory, cluster), host) }
}

export interface Serving {
  /** The ID of the member that responds on the host, if any. */
  readonly memberId: string | undefined
  /** The identity of the data on the host, if that data belongs to the responding member. */
  readonly identity: Identity | undefined
  /** True if a member responds and reports that it has no leader. */
  readonly isLeaderless: boolean
}

/** Returns the member that is serving on a host. */
export async function checkServing(where: Where, context: ActionContext): Promise<Serving> {
  const { host, layout } = placeOf(where, context)
  const { signal } = context
  const [status, { inPlace }] = await Promise.all([
    ifAnswered(context.cluster(where.cluster).endpoint(where.host).status({ signal })),
    readDataDirectories(host, layout),
  ])
  const isLeaderless = status?.leader === '0'
  const memberId = isLeaderless ? undefined : status?.memberId
  const identity = inPlace?.identity
  return { memberId, isLeaderless, identity: identity?.memberId === memberId ? identity : undefined }
}

/** Returns the command that stops etcd and, if `identity` is known, records where its WAL ends. */
export function stopCommand(
  where: Where,
  context: ActionContext,
  { identity, isLeaderless }: Serving,
): readonly string[] {
  const { host, layout } = placeOf(where, context)
  const { address, clientPort, peerPort, service } = layout
  const note = identity ? noteStopWords(host, layout, { run: context.run.key, ...identity }) : ['', '', '']
  const { stop, stopLeaderless = stop } = serviceManager(service)
  const command = isLeaderless && context.quorum === 'lost' ? stopLeaderless : stop
  const words = [...note, address, String(clientPort), String(peerPort), ...command]
  return ['sh', '-c', stopScript, 'stop', ...words]
}

const stopScript = shellScript('etcd/service/stop.sh')
