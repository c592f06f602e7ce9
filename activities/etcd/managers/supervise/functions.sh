#!/bin/sh

PATH=$PATH:/usr/local/bin:/command
dir=$1
fail() { echo "$1" >&2; exit 91; }
# Prints the output of svstat without the directory: "up (pid 12) 3 seconds", "down 2 seconds, normally up".
state() { svstat "$dir" | sed 's/^[^:]*: //'; }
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
