#!/bin/sh
# Shell function that copies the data of a directory. Arguments: data directory, target, and the directory of a separate
# log, which the copy gets in its usual place. It follows links, or etcd would write through them to the original.

. ../../host/inspect/entry-functions.sh
copy_data() {
  mkdir -p "$2" || return 1
  for entry in "$1"/* "$1"/.*; do
    ! is_data "$entry" || [ "$entry" = "$3" ] || cp -RLp "$entry" "$2/" || return 1
  done
}
copy_directory() {
  rm -rf "$2" && copy_data "$1" "$2" "$3" || fail "$1 could not be copied to $2"
  [ -z "$3" ] || { rm -rf "$2/member/wal" && copy_data "$3" "$2/member/wal"; } || fail "$3 could not be copied to $2"
}
