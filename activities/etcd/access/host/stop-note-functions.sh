#!/bin/sh
# Functions for the note that records a member's state when a run stopped it.
#
#   log_state LOG             prints the name, size and mtime of the newest segment; fails if there is none
#   note_stop FILE NOTE LOG   writes the note; NOTE is a JSON object without its closing brace
#
# etcd writes to the newest segment on every start. If the file system has only one-second timestamps, `log_state` also
# counts the non-zero bytes. `note_stop` never fails, because a missing note only makes the next start more cautious.
#
# The functions overwrite `state`, `newest` and `segment`.

. ../../../host/files/durable-functions.sh
. ./newest-segment-function.sh

log_state() {
  newest_in "$1"
  [ -n "$newest" ] || return 1
  state=$(TZ=UTC0 stat -c '%s %y' "$newest" 2>/dev/null || stat -f '%z %Fm' "$newest" 2>/dev/null)
  case $state in *.*[1-9]*) ;; *) state="$state $(LC_ALL=C tr -d '\000' <"$newest" | wc -c)" ;; esac
  echo "$(basename -- "$newest") $state"
}

note_stop() {
  state=$(log_state "$3") || return 0
  # etcd flushes the segment's contents but not its modification time. Source: etcd, `sync` in wal/wal.go.
  newest_in "$3"
  flush "$newest" && (umask 077; printf '%s,"log":"%s"}\n' "$2" "$state" | write_whole "$1")
  return 0
}
