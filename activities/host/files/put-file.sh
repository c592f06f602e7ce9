#!/bin/sh
# Defines functions that replace a file.
#
#   put NEW PATH         replaces PATH atomically by a rename, or overwrites it if it is a mount point
#   mounted_alone PATH   succeeds if the file itself is mounted somewhere, for example in a container
#
# After a rename, a container would still see the old file. Both functions overwrite $mounts, $root and $point.
# Source: mount(8), "Bind mount operation"; proc_pid_mountinfo(5).

mounted_alone() {
  # shellcheck disable=SC2013 # These paths contain no whitespace.
  for mounts in $(grep -slF -- "/$(basename -- "$1") " /proc/[0-9]*/mountinfo); do
    root=$(dirname "$mounts")/root
    while read -r _ _ _ _ point _; do
      # shellcheck disable=SC3013 # dash, bash and busybox have -ef, and POSIX has it since 2024.
      [ ! "$root$point" -ef "$1" ] || return 0
    done <"$mounts"
  done
  return 1
}
put() {
  { ! mounted_alone "$2" && mv -f "$1" "$2" 2>/dev/null; } || { cat "$1" >"$2" && rm -f "$1"; }
}
