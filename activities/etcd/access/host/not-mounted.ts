import type { RemoteHost } from '../../../host/ssh/remote-host.ts'
import { shellScript } from '../../../common/shell-script.ts'

export const notMountedFunction = shellScript('host/inspect/not-mounted-function.sh')

/** Returns a message with a remedy if a missing mount may be hiding a host's data. Otherwise returns "". */
export async function whyNotMounted(host: RemoteHost, paths: readonly string[]): Promise<string> {
  const argv = ['sh', '-c', `${notMountedFunction}not_mounted "$@"`, 'mounted', ...paths]
  const point = (await host.exec({ reads: true, argv, privileged: true })).stdout.trim()
  return point === '' ? '' : notMountedText(host.name, point).join(' ')
}

/** Returns the problem and its remedy. */
export const notMountedText = (host: string, point: string): readonly [string, string] => [
  `${point} is not mounted on ${host}, although it is configured to mount at boot. etcd's data may be on that disk.`,
  `Stop etcd on that host and mount the disk. If the disk is gone, remove it from /etc/fstab or disable its mount unit.`,
]
