#!/bin/sh
# Puts a restored snapshot in the place of the data directory. Restores it first, unless restore-stage.sh has done that.
#
# Argument, after those of stage-functions.sh:
#   owner   the USER:GROUP that gets the data, or ""
# Output: the lines of the mark without the first.
# Exit codes: 80 if the directory has data, 81 if a move fails, 85 if etcdutl fails.
#
# `member`, with the mark, is put in place first. If the script is interrupted then, a retry moves the rest.

. ../host/exit-functions.sh
. ../host/give-function.sh
. ../host/move-functions.sh
. ./stage-functions.sh

owner=$1

if [ "$(head -n 1 "$data/$mark" 2>/dev/null)" != "$run" ]; then
  for part in "$data" ${log:+"$log"}; do
    ! holds_data "$part" || refuse restore-target-empty "$part is not empty"
  done
  if is_made "$early" "$early_log"; then
    rm -rf "$staged" ${log:+"$staged_log"} || exit 1
    mv "$early" "$staged" || exit 1
    [ -z "$log" ] || mv "$early_log" "$staged_log" || exit 1
  fi
  stage
  for part in "$staged" ${log:+"$staged_log"}; do give "$part" "$owner" && chmod 700 "$part" || exit 1; done
  flush
  trap - EXIT
fi
put_in "$staged" "$data"
if [ -n "$log" ]; then
  # Released versions restored the log to this place.
  [ -d "$staged_log" ] || holds_data "$log" || staged_log=$log.quorate-$run
  put_in "$staged_log" "$log"
fi
sync "$data" "${data%/*}/" ${log:+"$log" "${log%/*}/"} 2>/dev/null || sync
grep -q '^status ' "$data/$mark" || echo "status ${status:-$(snapshot_status "$snapshot")}"
tail -n +2 "$data/$mark"
