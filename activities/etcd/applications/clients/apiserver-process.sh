#!/bin/sh
# Lists the API servers running on a host.
#
# A flag can be one argument or two. If curl is available, a server counts as closed when /readyz returns 5xx. 401 and
# 403 count as ready, because they only mean that authentication is required.
#
# Arguments: none
# Output: one tab-separated line per server: PID, the value of --etcd-servers, PORT and STATE.

. ../../../host/inspect/port-state.sh
ready() {
  command -v curl >/dev/null 2>&1 || { port_state "$1" "$2"; return; }
  case $1 in *:*) at="[$1]:$2" ;; *) at="$1:$2" ;; esac
  case $(curl -sk -o /dev/null -w '%{http_code}' --max-time 3 "https://$at/readyz" 2>/dev/null) in
    5*) echo closed ;;
    *) port_state "$1" "$2" ;;
  esac
}
grep -la kube-apiserver /proc/[0-9]*/cmdline 2>/dev/null | while read -r file; do
  pid=${file#/proc/}; pid=${pid%/cmdline}
  words=$(tr '\000' '\n' 2>/dev/null <"$file")
  valued() { echo "$words" | sed -n "s/^--$1=//p; /^--$1\$/{n;p;}" | tail -n 1; }
  servers=$(valued etcd-servers)
  [ -n "$servers" ] || continue
  port=$(valued secure-port); port=${port:-6443}; address=$(valued bind-address)
  case $address in '' | 0.0.0.0 | ::) address=127.0.0.1 ;; esac
  printf '%s\t%s\t%s\t%s\n' "$pid" "$servers" "$port" "$(ready "$address" "$port")"
done
