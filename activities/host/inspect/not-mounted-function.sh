#!/bin/sh
# Defines a function that finds a missing mount.
#
#   not_mounted PATH…   prints a directory at or above one of the paths that should be mounted at boot but is
#                       not currently mounted
#
# Source: fstab(5), systemd.mount(5), and field 5 in proc_pid_mountinfo(5).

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
    # The mount table lists paths with symlinks resolved.
    grep -qF " $(readlink -f "$point") " /proc/self/mountinfo && [ "$(readlink -f "$point")" != "$point" ] || echo "$point"
  done
}
