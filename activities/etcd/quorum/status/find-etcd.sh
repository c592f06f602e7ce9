#!/bin/sh
# Defines a function that finds the process of a member.
#
#   find_etcd DATA_DIRECTORY   sets $process to the /proc directory of the etcd using that data; fails if there is none
#
# It overwrites $db, $name and $fd.

find_etcd() {
  db=$1/member/snap/db
  [ -d /proc/self/fd ] && [ -e "$db" ] || return 1
  for process in /proc/[0-9]*; do
    { read -r name <"$process/comm"; } 2>/dev/null || continue
    case $name in etcd | etcd[!a-z]*) ;; *) continue ;; esac
    # shellcheck disable=SC3013 # dash, bash and busybox have -ef, and POSIX has it since 2024.
    for fd in "$process"/fd/*; do [ "$fd" -ef "$db" ] && return 0; done
  done
  return 1
}
