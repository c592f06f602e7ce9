#!/bin/sh
# The shell function `put NEW PATH` replaces a file atomically by a rename. If the file itself is a mount point, for
# example in a container, the function overwrites it instead, because after a rename the container would keep the old
# file.
# Source: mount(8), "Bind mount operation"; proc_pid_mountinfo(5).

mounted_alone() {
  for mounts in $(grep -slF -- "/$(basename -- "$1") " /proc/[0-9]*/mountinfo); do
    root=$(dirname "$mounts")/root
    while read -r _ _ _ _ point _; do
      [ ! "$root$point" -ef "$1" ] || return 0
    done <"$mounts"
  done
  return 1
}
put() {
  { ! mounted_alone "$2" && mv -f "$1" "$2" 2>/dev/null; } || { cat "$1" >"$2" && rm -f "$1"; }
}
