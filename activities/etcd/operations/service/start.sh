#!/bin/sh
# Starts etcd and then searches for its process. If the start command fails, exits with its exit code.
# Arguments: DATA-DIRECTORY, LOG-DIRECTORY, CLIENT-PORT and PEER-PORT in hex; the COUNT of words in the command that
# prints a marker for the current end of etcd's log; that command; the start command.
# stdin is a file whose modification time records when the start began.
# Prints the marker, then one line per process if processes are visible on the host. If there is no process, prints
# whether etcd opened the data. started-etcd.ts parses the output.
#
# etcd opens its ports first, then its database, then its WAL. Files are compared by device and inode, because their
# paths differ in a container.
# Source: etcd 3.4 to 3.7, `StartEtcd` in embed/etcd.go and `bootstrap` in etcdserver.

data=$1 log=$2 client=$3 peer=$4 count=$5; shift 5
. ../../access/managers/two-commands.sh

# shellcheck disable=SC3013 # dash, bash and BusyBox have -nt.
opened() { [ "$data" -nt /dev/stdin ] || echo quorate-untouched; }
echo "quorate-mark $(first "$count" "$@" </dev/null 2>/dev/null)"
second "$count" "$@" >&2 || { code=$?; opened; exit "$code"; }
[ -d /proc/self/fd ] || exit 0
# shellcheck disable=SC2086 # The fields become arguments.
began() { read -r stat <"/proc/$1/stat" || return; set -- ${stat##*) }; echo "${20}"; }
# shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
has() { for fd in "$1"/fd/*; do [ "$fd" -ef "$2" ] && return; done; return 1; }
# shellcheck disable=SC2012 # ls prints the targets of all links at once.
files() { ls -l "$1/fd" 2>/dev/null | sed -n "s|.* -> $2|\1|p" | head -n "$3"; }
# Prints the listening sockets of process $1, and those of other processes on ports that match $2.
listeners() {
  files "$1" 'socket:\[\([0-9]*\)\]' 9999 | awk -v ports="$2" \
    'NR == FNR { own[$1]; next } $4 == "0A" && ($10 in own || $2 ~ ports) { printf "%s ", $2 }' \
    - "$1/net/tcp" "$1/net/tcp6" 2>/dev/null
}
tell() {
  fresh=no; [ "$(began "${1#/proc/}")" -ge "$(began $$)" ] 2>/dev/null && fresh=yes
  net=host
  # shellcheck disable=SC3013 # dash, bash and BusyBox have -ef.
  [ "$1/ns/net" -ef /proc/self/ns/net ] || net=own
  printf 'quorate-etcd\t%s\t%s\t%s\t%s\t%s\t%s\n' "$fresh" "$net" "$2" "$3" "$4" "$5"
}
look() {
  own='' others=''
  newest=; for segment in "$log"/*.wal; do newest=$segment; done
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null || continue
    case $name in etcd | etcd[!a-z]*) ;; *) continue ;; esac
    if has "$process" "$data/member/snap/db"; then own=$process; return; fi
    others="$others $process"
  done
}
tell_own() {
  if has "$own" "$newest"; then
    head=$(dd if="$newest" bs=1024 count=1 2>/dev/null | od -An -v -tx1 | tr -d ' \n')
    tell "$own" '' '' "$(listeners "$own" ":($client|$peer)$")" "$head"
  else
    elsewhere=$(files "$own" '\(.*\.wal\)' 1)
    [ -n "$elsewhere" ] || [ "$waited" -ge 25 ] || return
    tell "$own" '' "${elsewhere:--}" "$(listeners "$own" ":($client|$peer)$")" ''
  fi
  exit 0
}
tell_others() {
  for process in $others; do
    database=$(files "$process" '\(.*/member/snap/db\)' 1)
    ports=$(listeners "$process" '^$')
    [ -n "$database" ] || continue
    case $ports in *:"$client "* | *:"$peer "*) tell "$process" "$database" - "$ports" ''; told=yes ;; esac
  done
}
waited=0 told=
while [ "$waited" -le 25 ] && [ -z "$told" ]; do
  look
  if [ -n "$own" ]; then tell_own; else tell_others; fi
  waited=$((waited + 1))
  sleep 0.2 2>/dev/null || sleep 1
done
[ -n "$told" ] || opened
exit 0
