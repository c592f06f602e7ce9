#!/bin/sh
# A function that copies a data directory.
#
#   copy_directory DATA COPY LOG   replaces COPY with a copy of the data, or exits with code 85
#
# LOG is the separate WAL directory, or "". The copy gets its WAL in the default location. Symlinks are followed,
# because etcd would otherwise write through them to the original. Overwrites the variable `entry`.

. ../../../host/inspect/entry-functions.sh
. ../host/exit-functions.sh

# `copy_data FROM TO [ENTRY]` copies all data except ENTRY.
copy_data() {
  mkdir -p "$2" || return 1
  for entry in "$1"/* "$1"/.*; do
    ! is_data "$entry" || [ "$entry" = "$3" ] || cp -RLp "$entry" "$2/" || return 1
  done
}

copy_directory() {
  { rm -rf "$2" && copy_data "$1" "$2" "$3"; } || fail "$1 could not be copied to $2"
  [ -z "$3" ] || { rm -rf "$2/member/wal" && copy_data "$3" "$2/member/wal"; } || fail "$3 could not be copied to $2"
}
