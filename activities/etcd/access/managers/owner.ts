import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { serviceManager } from './manager.ts'
import { outputOf } from '../host/ask.ts'
import type { EtcdLayout } from '../../../../dsl/etcd/layout.ts'

/**
 * Returns the USER:GROUP that etcd runs as on a host, or "" if that is unknown. This user must own the data. The
 * inventory and the service manager take precedence over the data's current owner, which may be root after a manual
 * restore.
 */
export async function readOwner(host: RemoteHost, layout: EtcdLayout): Promise<string> {
  const { dataDir, owner, service } = layout
  if (owner !== undefined) return owner
  const argv = serviceManager(service).owner(dataDir)
  const exited = await host.exec({ reads: true, argv, privileged: true })
  return outputOf(exited, `Could not determine which user etcd runs as on ${host.name}`).trim()
}
