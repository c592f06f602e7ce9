#!/bin/sh
# Defines the function through which every script flushes. durable-functions.sh builds on it.
#
#   flush PATH…   flushes the contents of files and the entries of directories; skips paths that do not exist
#
# It fails if the disk reports an error. It does not flush the whole file system, which would stall etcd on that disk,
# unless the host's `sync` ignores its arguments (macOS, coreutils before 8.24). Some network file systems cannot flush
# a directory and return EINVAL, which is not an error here. It overwrites only variables that start with `flush_`.
# Source: fsync(2); GNU coreutils manual, "sync invocation".

flush() {
  for flush_path; do
    shift
    [ ! -r "$flush_path" ] || set -- "$@" "$flush_path"
  done
  [ "$#" -eq 0 ] || flush_said=$(LC_ALL=C sync -- "$@" 2>&1) || ! printf '%s\n' "$flush_said" | grep -v 'Invalid argument$' >&2
}
