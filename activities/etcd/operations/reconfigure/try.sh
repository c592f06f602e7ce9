#!/bin/sh
# Starts a throwaway etcd without data to check whether it accepts the given settings.
#
# It must load the member's certificates and nobody has to connect, so it listens only on Unix sockets in its private
# directory. Their paths are relative, because their length is limited.
#
# etcd logs that it is ready, then loads the certificates for its client port, and then logs that it is serving. If a
# version words that last line differently, the script waits one second instead. With the zap logger, 3.4 omits the
# first line.
# Source: etcd 3.4 to 3.7, `serve` in embed/serve.go.
#
# Arguments: DATA TEXT COMMAND…
#   DATA      the member's data directory; etcd runs as its owner
#   TEXT      the contents of @DIR@/etcd.yaml, or ""
#   COMMAND   the command that starts etcd
# In TEXT and COMMAND, `@DIR@` is replaced with that directory.
# Exits with 85 if etcd did not start, and prints the tail of its log to stderr.

. ../../access/temporary/throwaway-functions.sh
data=$1 text=$2
shift 2
throwaway_begin
throwaway_ids=$(ids_of "$data")
throwaway_data=$(mktemp -d "${TMPDIR:-/tmp}/quorate-try.XXXXXX") || exit 1
# shellcheck disable=SC2317 # It runs on exit.
throwaway_clean() { remove_entry "$throwaway_data"; }
chmod 0700 "$throwaway_data"
unset_settings ETCD
said() { grep -q -E "$1" "$mark.log"; }
filled() { printf '%s\n' "$1" | sed "s|@DIR@|$throwaway_data|g"; }
filled "$text" >"$throwaway_data/etcd.yaml"
[ "$(id -u)" -ne 0 ] || chown -R "$throwaway_ids" "$throwaway_data"
(
  for word; do
    shift
    case $word in *@*) word=$(filled "$word") ;; esac
    set -- "$@" "$word"
  done
  cd "$throwaway_data" && as_owner "$throwaway_ids" "$@"
) </dev/null >"$mark.log" 2>&1 &
throwaway_register "$!"
while ! gone && ! said 'ready to serve client requests|serving client traffic'; do blink; done
waited=0
while ! gone && ! said 'serving (insecure )?client (traffic|requests)' && [ "$waited" -lt 20 ]; do blink; waited=$((waited + 1)); done
# There is no data to save, so SIGKILL is safe.
gone || { kill -KILL "$throwaway_pid"; wait "$throwaway_pid" 2>/dev/null; exit 0; }
# Omit the usage text that etcd prints after a flag error.
grep -v -e '"level":"info"' -e '"level":"debug"' -e '^[[:space:]]' -e '^$' -e ':$' "$mark.log" | tail -n 6 | cut -c 1-600 >&2
exit 85
