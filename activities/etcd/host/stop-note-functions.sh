#!/bin/sh
# Functions for the note that says in which state a run has stopped a member.
#
#   log_state LOG             prints the name, the size and the time of the newest segment; fails if there is none
#   note_stop FILE NOTE LOG   writes the note; NOTE is a JSON object without its closing brace
#
# etcd writes to the newest segment at each start. If the file system knows only full seconds, `log_state` also counts the
# bytes. `note_stop` never fails, because without the note a start is only more careful.
#
# The functions overwrite `state`, `newest` and `segment`.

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
  (umask 077; printf '%s,"log":"%s"}\n' "$2" "$state" >"$1.new") && mv -f "$1.new" "$1"
  return 0
}
