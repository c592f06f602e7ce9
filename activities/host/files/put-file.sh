#!/bin/sh
# Defines functions that replace a file.
#
#   put NEW PATH         replaces PATH as `commit` does, or overwrites it if it is a mount point
#   mounted_alone PATH   succeeds if the file itself is mounted somewhere, for example in a container
#
# After a rename, a container would still see the old file. Both functions overwrite $mounts, $root and $point.
# Source: mount(8), "Bind mount operation"; proc_pid_mountinfo(5).

. ./durable-functions.sh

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
  if ! mounted_alone "$2" && commit "$1" "$2" 2>/dev/null; then return 0; fi
  [ -e "$1" ] || { echo "$2 could not be flushed to disk" >&2; return 1; }
  # NEW stays until PATH is on disk, so that a retry can repair a partly overwritten file.
  flush_entry "$1" && cat "$1" >"$2" && flush "$2" && remove_entry "$1"
}
