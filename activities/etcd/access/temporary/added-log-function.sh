#!/bin/sh
# A function that prints what a temporary etcd has appended to a write-ahead log.
#
#   added_log LOG SOURCE   prints the frames in the WAL directory LOG that the directory SOURCE lacks, and then any
#                          unused space; prints all frames if SOURCE is ""
#
# Frames start at multiples of 8 with their length, a little-endian number whose bytes 4 to 6 are zero. The first
# difference is in that length, or in the checksum behind it if etcd has overwritten a torn frame of the same length.
# A finished segment has no unused space. Source: etcd 3.4 to 3.7, `encodeFrameSize` and `WAL.cut` in wal/.

. ../host/exit-functions.sh
. ../host/newest-segment-function.sh

added_log() (
  [ -n "$2" ] || exec cat -- "$1"/*.wal
  newest_in "$2"
  [ -n "$newest" ] || fail "$2 has no WAL"
  source=$newest first=$1/${newest##*/}
  differs=$(LC_ALL=C cmp -- "$source" "$first" 2>&1)
  [ $? -le 1 ] || fail "$first could not be compared with $source: $differs"
  at=$(printf '%s\n' "$differs" | sed -n 's/.* differ: [a-z]* \([0-9]*\), line [0-9]*$/\1/p')
  if [ -n "$at" ]; then
    at=$(((at - 1) / 8 * 8))
    [ "$(od -An -tx1 -j$((at + 4)) -N3 "$first" | tr -d ' \n')" = 000000 ] || at=$((at - 8))
  else at=$(wc -c <"$source"); fi
  tail -c +$((at + 1)) "$first" || exit 1
  later=
  for segment in "$1"/*.wal; do
    [ -z "$later" ] || cat -- "$segment" || exit 1
    [ "$segment" != "$first" ] || later=yes
  done
)
