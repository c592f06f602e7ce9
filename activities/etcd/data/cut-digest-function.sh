#!/bin/sh
# Defines a function that turns a snapshot into a database.
#
#   cut_digest FILE [KEPT]   strips the trailing SHA-256; removes the file and returns 85 if it does not match. If
#                            KEPT is given, first tries to copy the snapshot there
#
# It overwrites `size` and `expected`.

. ../../host/files/digest-function.sh
. ../../host/files/durable-functions.sh
. ../../host/files/even-functions.sh

cut_digest() {
  [ -z "$2" ] || { make_directory "${2%/*}" && (write_evenly "$2") <"$1" && flush_entry "$2"; } || rm -f "$2"
  size=$(($(wc -c <"$1") - 32))
  if [ "$size" -gt 0 ]; then
    expected=$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')
    dd if=/dev/null of="$1" bs=1 seek="$size" count=0 2>/dev/null
    [ "$(digest <"$1")" != "$expected" ] || return 0
  fi
  rm -f "$1" ${2:+"$2"}
  return 85
}
