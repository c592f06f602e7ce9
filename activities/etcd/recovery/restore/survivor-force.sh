#!/bin/sh
# Turns a stopped member's data into a single-member cluster and retains a copy of the original data.
#
# Arguments, after those of throwaway-functions.sh:
#   data                  the data directory
#   kept                  the path for the copy
#   name, id              the member's name and ID
#   peer                  its peer URLs, separated by commas
#   throwaway_advertise   its client URL
#   owner                 the USER:GROUP that will own the data, or ""
#   log                   the separate WAL directory, if any
# Output: the lines of `throwaway_report`, the line `mended`, the report with the new peer URLs, and
# `auth off` if authentication is disabled.
#
# The copy only gets its final name when it is on disk, so a retry never overwrites it with modified data.

. ../../access/temporary/throwaway-functions.sh
. ../../access/temporary/copy-directory-function.sh

data=$1 kept=$2 name=$3 id=$4 peer=$5 throwaway_advertise=$6 owner=$7 log=$8

throwaway_clean() { remove_entry "$kept.part"; }
throwaway_begin
if [ ! -d "$kept" ]; then
  copy_directory "$data" "$kept.part" "$log"
  flush_tree "$kept.part" && rename_entry "$kept.part" "$kept" || exit 1
fi
{ give "$data" "$owner" && { [ -z "$log" ] || give "$log" "$(ids_of "$data")"; }; } ||
  fail "could not change the owner of $data to $owner"
throwaway_start "$data" "$name" --force-new-cluster ${log:+--wal-dir="$log"}
throwaway_report
echo mended
# A NOSPACE alarm would keep the member unhealthy and stop other members from joining. etcd raises the alarm again if
# the database is still full.
ctl_read alarm list || fail 'the temporary etcd did not list its alarms'
if printf %s "$answer" | grep -q NOSPACE; then
  { ctl --command-timeout=30m defrag >&2 && ctl alarm disarm >&2; } || fail 'the NOSPACE alarm could not be disarmed'
fi
ctl member update "$id" --peer-urls="$peer" >&2 || fail "the peer URL could not be set to $peer"
throwaway_report
# etcdctl ignores a login only if authentication is disabled. Source: etcd, `ErrAuthNotEnabled` in client/v3/client.go.
! ctl --user=quorate-no-user:none get --keys-only quorate-throwaway >/dev/null 2>&1 || echo 'auth off'
throwaway_stop
[ -z "$log" ] || give "$log" "$throwaway_ids" || exit 1
flush_tree "$data" ${log:+"$log"}
