import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'
import { shellScript } from '../../common/shell-script.ts'

export interface Disk {
  readonly freeBytes: number
  readonly totalBytes: number
  /** The mount point of the file system. */
  readonly mountedOn: string
}

/** Returns disk usage for a directory, which may not exist yet. Throws `ActionError` if it cannot be determined. */
export async function readDisk(host: RemoteHost, directory: string): Promise<Disk> {
  const argv = ['sh', '-c', script, 'sh', directory]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  const [, totalKiB, freeKiB, mountedOn] = /^(\d+) (\d+) (.*)$/m.exec(exited.stdout) ?? []
  if (exited.code !== 0 || totalKiB === undefined || freeKiB === undefined || mountedOn === undefined)
    throw new ActionError(
      `Could not determine the free space for ${directory} on ${host.name}: ${whyFailed(exited)}.`,
    )
  return { freeBytes: Number(freeKiB) * 1024, totalBytes: Number(totalKiB) * 1024, mountedOn }
}

export const diskFunctions = shellScript('host/inspect/disk-functions.sh')

const script = `${diskFunctions}disk_of "$1"`
