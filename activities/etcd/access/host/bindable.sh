#!/bin/sh
# Finds the addresses that the host cannot listen on by starting etcd's TCP gateway on each one.
#
# Arguments: ETCD ADDRESS…
#   ETCD      the path of the etcd binary
#   ADDRESS   `IP:PORT`
# Output: `ADDRESS REASON` for each address that fails.

etcd=$1; shift
pids=
trap '[ -z "$pids" ] || kill $pids 2>/dev/null' EXIT
trap 'exit 1' HUP INT TERM
for address; do
  said=$({ "$etcd" gateway start --listen-addr="$address" --endpoints=127.0.0.1:0 </dev/null 2>&1 & echo "pid $!"; } |
    sed '/ready to proxy/q')
  pids="$pids $(printf '%s\n' "$said" | sed -n 's/^pid //p')"
  case $said in *'ready to proxy'*) ;; *) printf '%s %s\n' "$address" "$(printf '%s\n' "$said" | grep -v '^pid ' | tail -n 1)" ;; esac
done
