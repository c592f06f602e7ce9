#!/bin/sh
# Turns the data of a stopped member into a cluster of one, and keeps a copy of the former data.
#
# Arguments, after those of throwaway-functions.sh:
#   data                  the data directory
#   kept                  the path for the copy
#   name, id              those of the member
#   peer                  its peer URLs, separated by commas
#   throwaway_advertise   its client URL
#   owner                 the USER:GROUP that gets the data, or ""
#   log                   the directory of a separate log, if there is one
# Output: the lines of `throwaway_report`, the line `mended`, and the report with the new peer URLs.
#
# The copy gets its final name once it is complete, so a retry never replaces it with changed data.

. ./throwaway-functions.sh
. ./copy-directory-function.sh

data=$1 kept=$2 name=$3 id=$4 peer=$5 throwaway_advertise=$6 owner=$7 log=$8

throwaway_clean() { rm -rf "$kept.part"; }
throwaway_begin
if [ ! -d "$kept" ]; then
  copy_directory "$data" "$kept.part" "$log"
  mv "$kept.part" "$kept" || exit 1
fi
{ give "$data" "$owner" && { [ -z "$log" ] || give "$log" "$(ids_of "$data")"; }; } ||
  fail "$data could not be given to $owner"
throwaway_start "$data" "$name" --force-new-cluster ${log:+--wal-dir="$log"}
throwaway_report
echo mended
# The alarm would keep the member unhealthy, and no other could join. A database that is still too full raises it again.
if ctl alarm list | grep -q NOSPACE; then
  { ctl --command-timeout=30m defrag >&2 && ctl alarm disarm >&2; } || fail 'the alarm NOSPACE could not be disarmed'
fi
ctl member update "$id" --peer-urls="$peer" >&2 || fail "the peer URL could not be set to $peer"
throwaway_report
throwaway_stop
[ -z "$log" ] || give "$log" "$throwaway_ids"
