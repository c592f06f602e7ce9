#!/bin/sh
# Helpers for a daemontools service directory. Expects `dir`. Adds the usual daemontools locations to PATH.
#
#   fail TEXT    prints the text to stderr and exits with 91
#   state        prints svstat's line without the directory: "up (pid 12) 3 seconds", "down 2 seconds, normally up"
#   pid          prints the PID, if the service is running
#   fenced       true if the `run` script is not executable
#   down         stops etcd and waits up to 60 s for it to exit; sets `waited`

PATH=$PATH:/usr/local/bin:/command
fail() { echo "$1" >&2; exit 91; }
state() { svstat "${dir:?}" | sed 's/^[^:]*: //'; }
pid() { state | sed -n 's/^up (pid \([0-9]*\)).*/\1/p'; }
fenced() { [ ! -x "$dir/run" ]; }
down() {
  svc -d "$dir" || exit 1
  waited=0
  while :; do
    case $(state) in down*) return ;; esac
    [ "$waited" -lt 300 ] || fail "etcd did not stop within 60 s: $(state)"
    waited=$((waited + 1))
    sleep 0.2 2>/dev/null || sleep 1
  done
}
