#!/bin/sh
# Arguments: pairs of `program NAME` and `path PATH`. Prints one word for each. A missing path is judged by the nearest
# directory above it. `test -w` is false on a read-only file system, also for root (access(2), EROFS).

while [ "$#" -gt 1 ]; do
  if [ "$1" = program ]; then
    if command -v "$2" >/dev/null 2>&1; then echo ok; else echo missing; fi
  else
    at=$2
    while [ ! -e "$at" ] && [ "$at" != "$(dirname "$at")" ]; do at=$(dirname "$at"); done
    if [ ! -w "$at" ]; then echo closed
    elif df -Pk "$at" 2>/dev/null | awk 'NR == 2 && $2 > 0 && $4 == 0 { full = 1 } END { exit !full }'; then echo full
    else echo ok; fi
  fi
  shift 2
done
