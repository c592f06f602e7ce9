import type { EtcdLayout } from '../../../dsl/inventory/inventory.ts'
import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../../host/ssh/remote-host.ts'
import { serviceManager } from './manager.ts'

/**
 * Returns the USER:GROUP that etcd runs as on a host, and that must therefore own its data; "" if nothing tells it.
 * The inventory and the service manager come before the data, which a restore by hand may have left to root.
 */
export async function readOwner(host: RemoteHost, layout: EtcdLayout): Promise<string> {
  const { dataDir, owner, service } = layout
  if (owner !== undefined) return owner
  const argv = serviceManager(service).owner(dataDir)
  const exited = await host.exec({ reads: true, argv, privileged: true })
  if (exited.code === 0) return exited.stdout.trim()
  throw new ActionError(`The user of etcd on ${host.name} could not be read: ${whyFailed(exited)}.`)
}
