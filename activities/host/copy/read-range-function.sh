#!/bin/sh
# Defines a function that prints blocks of a file.
#
#   read_range FILE BLOCK COUNT RATE   RATE is the maximum bytes per second, or 0 for no limit
#
# It overwrites `piece`, `end` and `step`.

. ./block-size.sh

read_range() {
  piece=$(($2 * block_pieces)) end=$((($2 + $3) * block_pieces)) step=$(($4 / 10 / piece_bytes))
  [ "$4" -gt 0 ] || { dd if="$1" bs="$piece_bytes" skip="$piece" count=$((end - piece)) 2>/dev/null; return; }
  [ "$step" -gt 0 ] || step=1
  while [ "$piece" -lt "$end" ] && [ $((piece * piece_bytes)) -lt $(($(wc -c <"$1"))) ]; do
    [ $((piece + step)) -le "$end" ] || step=$((end - piece))
    sleep 0.1 2>/dev/null &
    dd if="$1" bs="$piece_bytes" skip="$piece" count="$step" 2>/dev/null || return
    wait
    piece=$((piece + step))
  done
}
