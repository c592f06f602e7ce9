#!/bin/sh
# A shell function. `find_etcd DATA-DIRECTORY` sets `$process` to the directory in /proc of the etcd that uses the data.

find_etcd() {
  db=$1/member/snap/db
  [ -d /proc/self/fd ] && [ -e "$db" ] || return 1
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null || continue
    case $name in etcd | etcd[!a-z]*) ;; *) continue ;; esac
    for fd in "$process"/fd/*; do [ "$fd" -ef "$db" ] && return 0; done
  done
  return 1
}
