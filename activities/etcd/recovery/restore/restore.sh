#!/bin/sh
# Moves a restored snapshot into place as the data directory, restoring it first if restore-stage.sh has not run.
#
# Argument, after those of stage-functions.sh:
#   owner   the USER:GROUP that will own the data, or ""
# Output: the marker file without its first line.
# Exit codes: 80 if the directory has data, 81 if a move fails, 85 if etcdutl fails.
#
# The `member` directory and the marker file are moved into place first. If the script is interrupted after that, a
# retry moves the remaining files.

. ../../access/host/exit-functions.sh
. ../../access/host/give-function.sh
. ../../access/host/move-functions.sh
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
  flush_staged || exit 1
  trap - EXIT
fi
put_in "$staged" "$data"
if [ -n "$log" ]; then
  # Earlier releases restored the WAL to this path.
  [ -d "$staged_log" ] || holds_data "$log" || staged_log=$log.quorate-$run
  put_in "$staged_log" "$log"
fi
flush_entry "$data" ${log:+"$log"} || exit 1
grep -q '^status ' "$data/$mark" || echo "status ${status:-$(snapshot_status "$snapshot")}"
tail -n +2 "$data/$mark"
