#!/bin/sh
# Defines a function that turns a snapshot into a database.
#
#   cut_digest FILE [KEPT]   strips the trailing SHA-256; removes the file and returns 85 if it does not match. If
#                            KEPT is given, also tries to copy the snapshot there
#
# It overwrites `size`, `expected` and `seen`.

. ../../../host/files/digest-function.sh
. ../../../host/files/durable-functions.sh
. ../../../host/files/even-functions.sh

cut_digest() {
  size=$(($(wc -c <"$1") - 32))
  if [ "$size" -gt 0 ]; then
    expected=$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')
    # KEPT gets its end first, so that FILE can be cut and then hashed without a pipe.
    [ -z "$2" ] || { make_directory "${2%/*}" && dd if="$1" of="$2" bs=1 skip="$size" seek="$size" 2>/dev/null; } || rm -f "$2"
    seen=$(
      dd if=/dev/null of="$1" bs=1 seek="$size" count=0 2>/dev/null || exit
      # The copy waits for the disk while the hash uses the CPU.
      digest <"$1" &
      [ ! -f "$2" ] || { (write_evenly "$2" 0) <"$1" && flush_entry "$2"; } || rm -f "$2"
      wait
    )
    [ -n "$seen" ] && [ "$seen" = "$expected" ] && return 0
  fi
  rm -f "$1" ${2:+"$2"}
  return 85
}
