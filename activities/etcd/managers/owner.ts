import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { serviceManager } from './manager.ts'

/**
 * Returns the USER:GROUP that etcd runs as on a host, or "" if that is unknown. This user must own the data. The
 * inventory and
 * the service manager take precedence over the data's current owner, which may be root after a manual restore.
 */
export async function readOwner(host: RemoteHost, layout: EtcdLayout): Promise<string> {
  const { dataDir, owner, service } = layout
  if (owner !== undefined) return owner
  const argv = serviceManager(service).owner(dataDir)
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code === 0) return exited.stdout.trim()
  throw new ActionError(`Could not determine which user etcd runs as on ${host.name}: ${whyFailed(exited)}.`)
}
