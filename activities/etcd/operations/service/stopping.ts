import { readDataDirectories } from '../../access/host/data-directories.ts'
import { noteStopWords } from '../../access/host/last-ran-here.ts'
import type { Identity } from '../../access/host/wal-head.ts'
import { ifAnswered } from '../../access/client/errors.ts'
import { serviceManager } from '../../access/managers/manager.ts'
import { shellScript } from '../../../common/shell-script.ts'
import { jobKey } from '../../../engine/action/job-key.ts'
import type { EtcdHost } from '../../access/host/etcd-host.ts'

export interface Serving {
  /** The ID of the member that responds on the host, if any. */
  readonly memberId: string | undefined
  /** The identity of the data on the host, if that data belongs to the responding member. */
  readonly identity: Identity | undefined
  /** True if a member responds and reports that it has no leader. */
  readonly isLeaderless: boolean
}

/** Returns the member that is serving on a host. */
export async function checkServing({ name, remote, layout, cluster, context }: EtcdHost): Promise<Serving> {
  const [status, { inPlace }] = await Promise.all([
    ifAnswered(context.cluster(cluster.name).endpoint(name).status({ signal: context.signal })),
    readDataDirectories(remote, layout),
  ])
  const isLeaderless = status?.leader === '0'
  const memberId = isLeaderless ? undefined : status?.memberId
  const identity = inPlace?.identity
  return { memberId, isLeaderless, identity: identity?.memberId === memberId ? identity : undefined }
}

export async function stopEtcd(target: EtcdHost, serving: Serving): Promise<void> {
  const { remote, context } = target
  await remote.job(jobKey(context), { argv: stopCommand(target, serving) }, { signal: context.signal })
}

/** Returns the command that stops etcd and, if `identity` is known, records where its WAL ends. */
export function stopCommand({ remote, layout, context }: EtcdHost, serving: Serving): readonly string[] {
  const { identity, isLeaderless } = serving
  const { address, clientPort, peerPort, service } = layout
  const note = identity ? noteStopWords(remote, layout, { run: context.run.key, ...identity }) : ['', '', '']
  const { stop, stopLeaderless = stop } = serviceManager(service)
  const command = isLeaderless && context.quorum === 'lost' ? stopLeaderless : stop
  const words = [...note, address, String(clientPort), String(peerPort), ...command]
  return ['sh', '-c', stopScript, 'stop', ...words]
}

const stopScript = shellScript('etcd/operations/service/stop.sh')
