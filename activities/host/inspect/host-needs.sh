#!/bin/sh
# Checks whether a host has the given programs and can write to the given paths.
#
# For a missing path, its nearest existing parent is checked. `test -w` is false on a read-only file system, even for
# root. Source: access(2), EROFS.
#
# Arguments: pairs of KIND and NEED, either `program NAME` or `path PATH`
# Output: one word for each pair: ok, missing, closed or full.

while [ "$#" -gt 1 ]; do
  kind=$1 need=$2
  if [ "$kind" = program ]; then
    if command -v "$need" >/dev/null 2>&1; then echo ok; else echo missing; fi
  else
    at=$need
    while [ ! -e "$at" ] && [ "$at" != "$(dirname "$at")" ]; do at=$(dirname "$at"); done
    if [ ! -w "$at" ]; then echo closed
    elif df -Pk "$at" 2>/dev/null | awk 'NR == 2 && $2 > 0 && $4 == 0 { full = 1 } END { exit !full }'; then echo full
    else echo ok; fi
  fi
  shift 2
done
