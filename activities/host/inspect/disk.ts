import { ActionError } from '../../common/failure.ts'
import { type RemoteHost, whyFailed } from '../ssh/remote-host.ts'

export interface Disk {
  readonly freeBytes: number
  readonly totalBytes: number
  /** The mount point of its file system. */
  readonly mountedOn: string
}

/** Returns the disk of a directory, which may not exist yet. Throws `ActionError` if the host cannot tell. */
export async function readDisk(host: RemoteHost, directory: string): Promise<Disk> {
  const argv = ['sh', '-c', script, 'sh', directory]
  const exited = await host.exec({ reads: true, argv, privileged: true })
  const [, totalKiB, freeKiB, mountedOn] = /^(\d+) (\d+) (.*)$/m.exec(exited.stdout) ?? []
  if (exited.code !== 0 || totalKiB === undefined || freeKiB === undefined || mountedOn === undefined)
    throw new ActionError(
      `The free space for ${directory} on ${host.name} could not be read: ${whyFailed(exited)}.`,
    )
  return { freeBytes: Number(freeKiB) * 1024, totalBytes: Number(totalKiB) * 1024, mountedOn }
}

/**
 * Shell functions for a path that may not exist yet. `existing PATH` prints the nearest existing directory.
 * `disk_of PATH` prints `TOTAL-KIB FREE-KIB MOUNT-POINT`. It finds the columns of `df` by the percentage, because names
 * of file systems may contain blanks.
 */
export const diskFunctions = String.raw`
existing() {
  there=$1
  while [ ! -d "$there" ]; do there=$(dirname "$there"); done
  printf '%s\n' "$there"
}
disk_of() {
  df -Pk "$(existing "$1")" |
    awk 'NR > 1 { for (i = 5; i <= NF; i++) if ($i ~ /^[0-9]+%$/) { print $(i - 3), $(i - 1), $(i + 1); exit } }'
}
`

const script = `${diskFunctions}disk_of "$1"`
