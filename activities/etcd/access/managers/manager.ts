import { ActionError } from '../../../common/failure.ts'
import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { docker } from './docker.ts'
import { script } from './script.ts'
import type { ServiceManager } from './service-manager.ts'
import { refuseStaticPod, staticPod } from './static-pod.ts'
import { supervise } from './supervise.ts'
import { systemd } from './systemd.ts'
import type { EtcdLayout, Service } from '../../../../dsl/etcd/layout.ts'

/** `restarting`: etcd has exited, for example in a crash, and its service manager is about to restart it. */
export type ServiceState = 'running' | 'restarting' | 'stopped'

/** The registry of service managers. */
export function serviceManager(service: Service): ServiceManager {
  switch (service.manager) {
    case 'script':
      return script(service)
    case 'systemd':
      return systemd(service)
    case 'docker':
      return docker(service)
    case 'supervise':
      return supervise(service)
    case 'static-pod':
      return staticPod(service)
  }
}

/**
 * Returns the state of the etcd service on a host. Throws `ActionError` if the state is unknown, and `RefusedError` if
 * the kubelet runs etcd but the inventory specifies another service manager.
 */
export async function readServiceState(
  host: RemoteHost,
  layout: Pick<EtcdLayout, 'service' | 'config'>,
): Promise<ServiceState> {
  const { service } = layout
  const { status, statusText } = serviceManager(service)
  const [{ code, stdout, stderr }] = await Promise.all([
    host.exec({ reads: true, argv: status, privileged: true }),
    refuseStaticPod(host, layout),
  ])
  const state = states.get(code)
  if (state) return state
  const output = stderr.trim() || stdout.trim()
  throw new ActionError(
    `Could not determine the status of the etcd service on ${host.name}: ${statusText} exited with code ${code}${output && ` (${output})`}. If etcd is not installed there, install its service, user and certificates as on the other members, but do not start it. Otherwise, fix etcd.service in the inventory.`,
  )
}

/** `damaged`: a fence was set, but it blocks nothing, for example because a power failure emptied its file. */
export type FenceState = 'up' | 'down' | 'damaged'

/** Returns the state of the fence on a host, or undefined if the service manager cannot tell. */
export async function readFenceState(host: RemoteHost, service: Service): Promise<FenceState | undefined> {
  const { fenced } = serviceManager(service)
  if (!fenced) return undefined
  const { code } = await host.exec({ reads: true, argv: fenced, privileged: true })
  return fenceStates.get(code)
}

const fenceStates: ReadonlyMap<number, FenceState> = new Map([
  [0, 'up'],
  [3, 'down'],
  [4, 'damaged'],
])

/** Maps exit codes to states. 0 and 3 follow the LSB and systemctl conventions. */
const states: ReadonlyMap<number, ServiceState> = new Map([
  [0, 'running'],
  [3, 'stopped'],
  [5, 'restarting'],
])
