#!/bin/sh
# Arguments: user; data directory in the inventory and in the settings; the same for the log; then each file with the
# certificate that it is the key of, or "".
# Source: etcd 3.4 to 3.7, `bootstrapClusterWithWAL` (`IsDirWriteable`), and `TLSInfo.baseConfig` in pkg/transport.

. ../../host/inspect/not-mounted-function.sh
user=$1 data=$2 log=$4
{ [ "$2" = "$3" ] || [ "$2" -ef "$3" ]; } && echo 'same data'
{ [ "$4" = "$5" ] || [ "$4" -ef "$5" ]; } && echo 'same log'
echo "not mounted $(not_mounted "$data" "$log")"
shift 5
case $user in
  '' | --*) ;;
  *)
    name=${user%%:*} group=${user#*:}
    if id "$name" >/dev/null 2>&1; then user="--reuid=$name --regid=${group:-$(id -g "$name")} --init-groups"
    else user=; case $name in *[!0-9]*) echo 'no user' ;; esac; fi ;;
esac
[ -n "$user" ] && [ "$(id -u)" -eq 0 ] && setpriv $user true 2>/dev/null || user=
may() { if [ -n "$user" ]; then setpriv $user test "$@"; else test "$@"; fi; }
closed_above() {
  closed=
  for at in "$(readlink -f "$1")" "$1"; do
    while at=${at%/*} && [ "${at#/}" != "$at" ]; do [ ! -e "$at" ] || may -x "$at" || closed=$at; done
  done
  echo "$closed"
}
for newest in "$log"/*.wal; do :; done
[ -e "$newest" ] || for process in /proc/[0-9]*; do
  { read -r name <"$process/comm"; } 2>/dev/null && [ "$name" = etcd ] || continue
  ! ls -l "$process/fd" 2>/dev/null | grep -F " $(readlink -m "$log")/" | grep -q '\.wal (deleted)$' || echo 'log deleted'
done
for path in "$data" "$data/member" "$data/member/snap" "$data/member/snap/db" "$log" "$newest"; do
  [ -e "$data/member" ] && [ -e "$path" ] && ! may -w "$path" && { echo "unwritable $path"; break; }
done
for path in "$data" "$log"; do
  case $path in "$data"/*) continue ;; esac
  above=${path%/*}
  while [ -n "$above" ] && [ ! -e "$above" ]; do above=${above%/*}; done
  may -x "$above/" && { [ ! -L "$path" ] || may -e "$path/"; } || { echo "behind $(closed_above "$path")"; break; }
done
fits() {
  [ -n "$2" ] && cert=$(openssl x509 -in "$2" -noout -pubkey 2>/dev/null) &&
    key=$(openssl pkey -in "$1" -passin pass: -pubout 2>/dev/null </dev/null) || return 0
  [ "$cert" = "$key" ]
}
while [ "$#" -gt 0 ]; do
  if [ ! -e "$1" ]; then echo 'file missing'
  elif ! may -r "$1"; then echo "file unreadable $(closed_above "$1")"
  elif ! fits "$1" "$2"; then echo 'file otherKey'
  else
    echo 'file readable'
    sed -n '/^-----BEGIN CERTIFICATE-----/,/^-----END CERTIFICATE-----/p' "$1" | head -n 1000; echo
  fi
  shift 2
done
exit 0
