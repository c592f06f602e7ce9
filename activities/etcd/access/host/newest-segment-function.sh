#!/bin/sh
# A function that finds the newest segment of a write-ahead log.
#
#   newest_in LOG   sets `newest` to the path of that segment, or to ""
# shellcheck disable=SC2034 # The including script reads `newest`.

newest_in() {
  newest=
  for segment in "$1"/*.wal; do [ -f "$segment" ] && newest=$segment; done
}
