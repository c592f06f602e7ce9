import type { RemoteHost } from '../ssh/remote-host.ts'

/**
 * A shell function. `not_mounted PATH…` prints a directory at or above one of the paths that the host mounts at its boot,
 * and that is not mounted now. Source: fstab(5), systemd.mount(5), and field 5 in proc_pid_mountinfo(5).
 */
export const notMountedFunction = String.raw`
not_mounted() {
  [ -r /proc/self/mountinfo ] || return 0
  for unit in /etc/systemd/system/*.wants/*.mount /etc/systemd/system/*.requires/*.mount; do
    [ ! -r "$unit" ] || sed -n 's/^Where=/unit /p' "$unit"
  done | cat - /etc/fstab 2>/dev/null | awk -v paths="$*" '
    NR == FNR { mounted[$5]; next }
    $1 ~ /^#/ || $4 ~ /(^|,)noauto/ { next }
    { sub(/\/+$/, "", $2) }
    $2 ~ /^\// && !($2 in mounted) {
      for (at = split(paths, all, " "); at > 0; at--) if (index(all[at] "/", $2 "/") == 1) { print $2; exit }
    }' /proc/self/mountinfo - | while read -r point; do
    # The table has the path without links.
    grep -qF " $(readlink -f "$point") " /proc/self/mountinfo && [ "$(readlink -f "$point")" != "$point" ] || echo "$point"
  done
}
`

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
