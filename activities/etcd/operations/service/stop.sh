#!/bin/sh
# Runs a stop command, waits until both ports are closed, and writes a note that records the stop. Exits with code 90
# if a port stays open.
# Arguments: NOTE, TEXT and LOG as for `note_stop`, or "" for no note; ADDRESS, CLIENT-PORT, PEER-PORT, the command.

note=$1 text=$2 log=$3 address=$4 client=$5 peer=$6; shift 6
. ../../../host/inspect/port-state.sh
. ../../access/host/stop-note-functions.sh

"$@" || exit $?
waited=0
while [ "$(port_state "$address" "$client")" = open ] || [ "$(port_state "$address" "$peer")" = open ]; do
  [ "$waited" -lt 150 ] || { echo "a process is still listening on port $client or $peer of $address 30 s after the stop" >&2; exit 90; }
  waited=$((waited + 1))
  sleep 0.2 2>/dev/null || sleep 1
done
[ -z "$note" ] || note_stop "$note" "$text" "$log"
