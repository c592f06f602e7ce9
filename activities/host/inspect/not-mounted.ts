import type { RemoteHost } from '../ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

export const notMountedFunction = shellScript('host/inspect/not-mounted-function.sh')

/** Returns why the data on a host may be out of sight, with the cure, or "". */
export async function whyNotMounted(host: RemoteHost, paths: readonly string[]): Promise<string> {
  const argv = ['sh', '-c', `${notMountedFunction}not_mounted "$@"`, 'mounted', ...paths]
  const point = (await host.exec({ reads: true, argv, privileged: true })).stdout.trim()
  return point === '' ? '' : notMountedText(host.name, point).join(' ')
}

/** Returns the problem and its cure. */
export const notMountedText = (host: string, point: string): readonly [string, string] => [
  `${point} is not mounted on ${host}, although the host mounts it at its boot. etcd's data may be on that disk.`,
  `Stop etcd there, and mount it. If the disk is gone, take it out of /etc/fstab or disable its unit.`,
]
